//! The former names of types and methods. `docs/upgrading.md` lists what they cannot restore.

#[deprecated = "renamed to `Inquiry`"]
pub type Asked = super::Inquiry;
#[deprecated = "renamed to `Source`"]
pub type By = super::Source;
#[deprecated = "renamed to `AtMostTwo`"]
pub type Few<T> = super::AtMostTwo<T>;
#[deprecated = "renamed to `LastPerClient`"]
pub type Latest<T> = super::LastPerClient<T>;
#[deprecated = "renamed to `PreDecision`"]
pub type Lean = super::PreDecision;
#[deprecated = "renamed to `Resolution`"]
pub type Ruling = super::Resolution;
#[deprecated = "renamed to `ActiveTxn`"]
pub type Run = super::ActiveTxn;
#[deprecated = "renamed to `TxnMap`"]
pub type UnderWay<T> = super::TxnMap<T>;
#[deprecated = "renamed to `Reason`"]
pub type Why = super::Reason;
#[deprecated = "renamed to `RecordKind`"]
pub type Word = super::RecordKind;
#[deprecated = "renamed to `PendingTxn`"]
pub type Work = super::PendingTxn;

#[deprecated = "renamed to `invariants`"]
pub mod promises {
    use crate::atomic_commit::invariants;

    #[deprecated = "moved to `invariants`"]
    pub type Agreement = invariants::Agreement;
    #[deprecated = "renamed to `AbortValidity`"]
    pub type AbortHasCause = invariants::AbortValidity;
    #[deprecated = "renamed to `NonBlocking`"]
    pub type BoundedDoubt = invariants::NonBlocking;
    #[deprecated = "renamed to `Termination`"]
    pub type EverybodyDecides = invariants::Termination;
    #[deprecated = "renamed to `Integrity`"]
    pub type Finality = invariants::Integrity;
    #[deprecated = "renamed to `StrictTwoPhaseLocking`"]
    pub type LocksHeld = invariants::StrictTwoPhaseLocking;
    #[deprecated = "renamed to `TotalBalance`"]
    pub type MoneyConserved = invariants::TotalBalance;
    #[deprecated = "renamed to `NoUnilateralDecision`"]
    pub type NoChoiceAfterYes = invariants::NoUnilateralDecision;
    #[deprecated = "renamed to `CommitValidity`"]
    pub type Unanimity = invariants::CommitValidity;
}
