//! The former names of types and methods. `docs/upgrading.md` lists what they cannot restore.

#[deprecated = "renamed to `invariants`"]
pub mod promises {
    use crate::multi_raft::invariants;

    #[deprecated = "moved to `invariants`"]
    pub type GroupsIndependent = invariants::GroupsIndependent;
    #[deprecated = "moved to `invariants`"]
    pub type KeyOwnership = invariants::KeyOwnership;
    #[deprecated = "renamed to `GroupProjection`"]
    pub type GroupSight = invariants::GroupProjection;
}

#[doc(hidden)]
impl super::GroupId {
    #[deprecated = "renamed to `index`"]
    pub fn place(self) -> usize {
        self.index()
    }
}
