//! The modules that the `partitura` program is built from. They can change in any release.

pub mod check {
    pub use crate::check::*;
}

pub mod document {
    pub use crate::document::*;
}

pub mod explore {
    pub use crate::explore::*;
}

pub mod failure {
    pub use crate::failure::*;
}

pub mod file {
    pub use crate::file::*;
}

pub mod output {
    pub use crate::output::*;
}

pub mod run {
    pub use crate::run::*;
}

pub mod sweep {
    pub use crate::sweep::*;
}
