//! How an invariant wraps another one.

/// Implements methods of `Invariant<NODE>` by calling those of a field:
/// `forward!(field, NODE: name, exercised)`.
///
/// A wrapper denies `clippy::missing_trait_methods`, writes the methods that it changes, and lists
/// all others here. A default method would silently drop a part of the wrapped check.
#[doc(hidden)]
#[macro_export]
macro_rules! forward {
    ($inner:ident, $node:ty: $($method:ident),+) => {
        $($crate::forward!(@$method $inner $node);)+
    };
    (@name $inner:ident $node:ty) => {
        fn name(&self) -> &'static str {
            self.$inner.name()
        }
    };
    (@reads_deliveries $inner:ident $node:ty) => {
        fn reads_deliveries(&self) -> bool {
            self.$inner.reads_deliveries()
        }
    };
    (@deliveries $inner:ident $node:ty) => {
        fn deliveries(
            &self,
            config: &<$node as $crate::__engine::Node>::Config,
        ) -> $crate::__engine::Reads {
            self.$inner.deliveries(config)
        }
    };
    (@delivered $inner:ident $node:ty) => {
        fn delivered(&mut self, delivery: &$crate::__engine::Delivery<'_, $node>) {
            self.$inner.delivered(delivery);
        }
    };
    (@commanded $inner:ident $node:ty) => {
        fn commanded(
            &mut self,
            at: $crate::__engine::Instant,
            node: $crate::__engine::NodeId,
            command: &<$node as $crate::__engine::Node>::Admin,
        ) {
            self.$inner.commanded(at, node, command);
        }
    };
    (@recovery $inner:ident $node:ty) => {
        fn recovery(
            &mut self,
            recovery: &$crate::__engine::Recovery<'_, $node>,
        ) -> Result<(), $crate::__engine::Violation> {
            self.$inner.recovery(recovery)
        }
    };
    (@extension $inner:ident $node:ty) => {
        fn extension(&self) -> Option<$crate::__engine::Duration> {
            self.$inner.extension()
        }
    };
    (@suspension_reason $inner:ident $node:ty) => {
        fn suspension_reason(&self) -> Option<&str> {
            self.$inner.suspension_reason()
        }
    };
    (@at_end $inner:ident $node:ty) => {
        fn at_end(
            &mut self,
            end: &$crate::__engine::End<'_, $node>,
        ) -> Result<(), $crate::__engine::Violation> {
            self.$inner.at_end(end)
        }
    };
    (@is_undecided $inner:ident $node:ty) => {
        fn is_undecided(&self) -> bool {
            self.$inner.is_undecided()
        }
    };
    (@measured $inner:ident $node:ty) => {
        fn measured(&self) -> Option<(&'static str, u64)> {
            self.$inner.measured()
        }
    };
    (@meanings $inner:ident $node:ty) => {
        fn meanings(&self) -> Vec<$crate::__engine::Meaning> {
            self.$inner.meanings()
        }
    };
    (@exercised $inner:ident $node:ty) => {
        fn exercised(&self) -> u64 {
            self.$inner.exercised()
        }
    };
}
