//! The former names of types and methods. `docs/upgrading.md` lists what they cannot restore.

#[deprecated = "moved to `kit`"]
pub type Answer = crate::kit::Answer;
#[deprecated = "renamed to `AppendRequest`"]
pub type Append = super::AppendRequest;
#[deprecated = "renamed to `AppendReply`"]
pub type Appended = super::AppendReply;
#[deprecated = "renamed to `Requester`"]
pub type Asker = super::Requester;
#[deprecated = "renamed to `VoteRequest`"]
pub type Ballot = super::VoteRequest;
#[deprecated = "renamed to `Heartbeat`"]
pub type Beat = super::Heartbeat;
#[deprecated = "renamed to `HeartbeatReply`"]
pub type BeatReply = super::HeartbeatReply;
#[deprecated = "renamed to `ClientReads`"]
pub type OwnReads = super::ClientReads;
#[deprecated = "renamed to `ProgressState`"]
pub type Pace = super::ProgressState;
#[deprecated = "renamed to `VoteDecision`"]
pub type Poll = super::VoteDecision;
#[deprecated = "renamed to `ReadRequest`"]
pub type Reader = super::ReadRequest;
#[deprecated = "renamed to `VoteReply`"]
pub type Vote = super::VoteReply;
#[deprecated = "renamed to `RequestId`"]
pub type Waiter = crate::kit::RequestId;

#[doc(hidden)]
impl super::Membership {
    #[deprecated = "renamed to `all_nodes`"]
    pub fn everybody(&self) -> Vec<sim_engine::NodeId> {
        self.all_nodes()
    }

    #[deprecated = "renamed to `auto_leave`"]
    pub fn leaves_by_itself(&self) -> bool {
        self.auto_leave()
    }
}

#[doc(hidden)]
impl super::Message {
    #[deprecated = "renamed to `sender_term`"]
    pub fn shown_term(&self) -> Option<u64> {
        self.sender_term()
    }
}
