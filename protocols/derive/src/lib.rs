//! Derives the traits of facts, messages and timers from one attribute line a variant, and the
//! defaults, checks and tables of settings from the attributes of their fields.
//!
//! Attribute values are expressions. They can use `self` and the fields of the variant, by name;
//! the field of a variant such as `Vote(VoteReply)` is called `it`. Fields are references. An
//! attribute on the enum has the defaults of all variants.
//!
//! A macro cannot name the crate that exports it, so each derive has two names. The code of `Fact`
//! refers to `partitura::kit`, and the code of `KitFact` to the kit of the built-in protocols.

mod fact;
mod message;
mod setting;
mod timer;
mod variant;

use proc_macro::TokenStream;
use quote::quote;
use syn::DeriveInput;

/// Derives `sim_engine::Fact` and the constant `NAMES` for an enum.
///
/// | `#[fact(...)]` on a variant | meaning | default |
/// |---|---|---|
/// | `name = "..."` | the name in the log | the variant in kebab-case |
/// | `weight = 85` | the importance for captions, from 0 to 100 | 0 |
/// | `caption = "{node} leads term {term}."` | a sentence with fields as placeholders | none |
/// | `mark = Mark::Majority` | the symbol in figures | none |
/// | `means = Meaning::WinsElection` | a `Meaning` or an `Option` of it; repeatable | none |
/// | `meanings = fact.meanings()` | the meanings of an embedded fact | none |
/// | `span = Some(blocked)` | the `FactSpan` that the fact begins or ends | none |
/// | `topics = ROLES` | the topics for invariants | `Topics::UNKNOWN` |
/// | `details = of.payload()` | the details, if they differ from the fields | the fields |
/// | `inner` | the variant contains another enum of facts, which has all of this | |
///
/// The details of a fact are its fields, converted by `protocols::kit::ToDetail`. A field with
/// `#[fact(hidden)]` is only available to the caption. A caption can also be an expression of type
/// `Option<Caption>`. If one variant has several names, `name` is an expression and
/// `names("a", "b")` or `names = Other::NAMES` lists them.
#[proc_macro_derive(Fact, attributes(fact))]
pub fn derive_fact(input: TokenStream) -> TokenStream {
    expand(fact::derive, input, Exporter::Partitura)
}

/// Derives `sim_engine::Payload`, `Display` and the constant `KINDS` for an enum.
///
/// | `#[message(...)]` on a variant | meaning | default |
/// |---|---|---|
/// | `label = "vote {term}"` | the label in figures: a format string or an expression | the kind |
/// | `bytes = 64` | the size on the wire | 32 |
/// | `epoch = term` | the epoch that the message carries, a `u64` or an `Option` of it | none |
/// | `topics = VOTES` | the topics for invariants | `Topics::UNKNOWN` |
/// | `routine`, `routine = entries.is_empty()` | a heartbeat, a ping or the reply to one | no |
/// | `means = Meaning::Vote` | a `Meaning` or an `Option` of it; repeatable | none |
/// | `meanings = it.meanings()` | the meanings of an embedded message | none |
/// | `kind = it.kind(), kinds = Other::KINDS` | the kinds of an embedded protocol | |
/// | `request`, `response` | contains a `kit::Request`, a `kit::Response` | |
///
/// The kind is the name of the variant. With `request` and `response` the enum also implements
/// `kit::ClientMessage`; the label of these variants is their content.
#[proc_macro_derive(Message, attributes(message))]
pub fn derive_message(input: TokenStream) -> TokenStream {
    expand(message::derive, input, Exporter::Partitura)
}

/// Derives `sim_engine::Timer` and the constant `NAMES` for an enum.
///
/// The name of a timer is its variant in kebab-case. A variant with a field has one timer for each
/// value; the field converts to `u64` and has a default. An enum with the variants `Retry` and
/// `GiveUp` also implements `kit::ClientTimers`.
///
/// | `#[timer(...)]` on a variant | meaning |
/// |---|---|
/// | `means = Meaning::Workload` | a `Meaning` |
/// | `deadline = "{node} waits for a heartbeat"` | its `Wait`; also `attempt`, `pause` |
/// | `by = lease_term` | the field of the settings that decides this wait |
///
/// With waits, the enum needs `#[timer(of = Lease)]`, the protocol whose `SPELLINGS` name the
/// settings. It gets the method `wait(self, config)`, which `kit::Service::wait` can call.
#[proc_macro_derive(Timer, attributes(timer))]
pub fn derive_timer(input: TokenStream) -> TokenStream {
    expand(timer::derive, input, Exporter::Partitura)
}

/// Derives `Default`, the range checks and the tables of a protocol for a struct of settings.
///
/// | `#[setting(...)]` on a field | meaning | default |
/// |---|---|---|
/// | `default = 20s` | an expression | that of the type |
/// | `range = 1..=100`, `range = 2ms..` | the accepted values; `None` is always accepted | all |
/// | `positive` | the value must be greater than 0 | |
/// | `random("600ms", "1s")` | the values that random runs draw, as in scenario files | |
/// | `fixed = "..."` | the reason why they draw none | |
/// | `drawn_before = field` | its place in the draws, so that seeds keep their runs | in order |
/// | `options = Inner::OPTIONS` | the options of a struct in this field | none |
/// | `in_profile = 1s` | with `profiles`: its default in the second one | `default` |
/// | `written = Option<Range>` | with `profiles`: its type in files, which you convert | its own |
///
/// In `default` and `range`, literals such as `150ms` and `20s` are durations.
///
/// `#[spelling("tickTime", Millis)]` on a field names an option of the real system and its
/// `sim_engine::Unit`; it is repeatable. With a third argument `assumed`, an audit uses the default
/// of the field if no file has the option; `assumed = "3000"` gives another value. With
/// `implies = ("setting", "word")` instead, the option also gives another setting its value.
///
/// | `#[setting(...)]` on the struct | meaning |
/// |---|---|
/// | `group = "sentinel"` | the field that contains this struct, for the paths of its settings |
/// | `errors_name_options` | an error names the first spelling of a field instead of the field |
/// | `profiles("paper", "etcd")` | two sets of defaults, each a `const fn`; see `RaftConfig` |
///
/// The struct gets these items, which are visible in its crate:
///
/// | item | for | exists if |
/// |---|---|---|
/// | `check_ranges()` | `Protocol::check` | a field has `range` or `positive` |
/// | `OPTIONS` | `Spellings::new` | a field has a spelling or `options` |
/// | `SETTINGS` | `Protocol::SETTINGS` | a field has `random` or `fixed`; then all need one |
#[proc_macro_derive(Settings, attributes(setting, spelling))]
pub fn derive_settings(input: TokenStream) -> TokenStream {
    expand(setting::derive, input, Exporter::Partitura)
}

/// Defines a derive for the built-in protocols. Its attribute has the name of its module.
macro_rules! reexported {
    ($function:ident: $name:ident, $module:ident $(+ $other:ident)?) => {
        /// The derive of the same name without the prefix, for the built-in protocols.
        #[doc(hidden)]
        #[proc_macro_derive($name, attributes($module $(, $other)?))]
        pub fn $function(input: TokenStream) -> TokenStream {
            expand($module::derive, input, Exporter::Protocols)
        }
    };
}

reexported!(kit_fact: KitFact, fact);
reexported!(kit_message: KitMessage, message);
reexported!(kit_settings: KitSettings, setting + spelling);
reexported!(kit_timer: KitTimer, timer);

/// The crate from which the user has imported a derive.
#[derive(Clone, Copy)]
enum Exporter {
    Protocols,
    Partitura,
}

/// Generates the implementations for a type. They refer to `__kit` and `__engine`.
type Derive = fn(&DeriveInput) -> syn::Result<proc_macro2::TokenStream>;

/// Runs a derive, and binds the names that its code uses to dependencies of the user.
fn expand(derive: Derive, input: TokenStream, exporter: Exporter) -> TokenStream {
    let generate = |input: DeriveInput| Ok((derive(&input)?, setting::written_type(&input)?));
    let (implementations, named_type) = match syn::parse(input).and_then(generate) {
        Ok(generated) => generated,
        Err(error) => return error.into_compile_error().into(),
    };
    let imports = match exporter {
        Exporter::Protocols => quote!(::protocols::kit::{self as __kit, __engine}),
        Exporter::Partitura => quote!(::partitura::kit::{self as __kit, __engine}),
    };
    quote!(#named_type const _: () = { use {#imports}; #implementations };).into()
}
