//! What the table of faults declares: the type [`Fault`](super::Fault) and its dispatch.

/// Declares [`Fault`](super::Fault) and [`Clear`](super::Clear). Each line has a description, the
/// word in files, the variant and its type. `clear` ends `links`; `parts` have several words.
macro_rules! faults {
    (
        links { $(
            #[doc = $link_about:literal] $link_word:literal $link:ident($link_type:ident),
        )* }
        nodes { $(
            #[doc = $node_about:literal] $node_word:literal $node:ident($node_type:ident),
        )* }
        parts { $( #[doc = $part_about:literal] $part:ident($part_type:ident), )* }
    ) => {
        /// A fault or a recovery action.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
        #[schemars(rename = "Fault")]
        pub enum Fault<S = NodeId> {
            /// The network is divided into groups that cannot exchange messages.
            #[serde(rename = "partition")]
            Partition(Partition<S>),
            /// Messages over the selected links are lost, in one direction or in both.
            #[serde(rename = "cut")]
            #[schemars(with = "cut::Form<S>")]
            Cut(Cut<S>),
            /// Cuts links between rooms.
            #[serde(rename = "cut")]
            #[schemars(skip)]
            CutRooms(RoomLinks),
            /// Heals some cut links.
            #[serde(rename = "heal")]
            #[schemars(skip)]
            HealLinks(HealLinks<S>),
            /// Heals some cut links between rooms.
            #[serde(rename = "heal")]
            #[schemars(skip)]
            HealRooms(RoomLinks),
            /// Ends the partition and heals all cut links. Lost messages stay lost.
            #[serde(rename = "heal", serialize_with = "cut::write_all")]
            #[schemars(with = "cut::Form<S>")]
            Heal,
            /// Ends link faults, all or one kind.
            #[serde(rename = "clear", with = "clear")]
            #[schemars(with = "clear::Form")]
            Clear(Clear),
            $( #[doc = $link_about] #[serde(rename = $link_word)] $link($link_type<S>), )*
            $( #[doc = $node_about] #[serde(rename = $node_word)] $node($node_type<S>), )*
            $( #[doc = $part_about] #[serde(untagged)] $part($part_type<S>), )*
        }

        /// Which link faults to end.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
        #[schemars(rename = "LinkFaultKind")]
        pub enum Clear {
            /// All of them.
            #[serde(skip)]
            Everything,
            $( #[doc = $link_about] #[serde(rename = $link_word)] $link, )*
        }

        impl Clear {
            /// The word in files.
            const fn word(self) -> Option<&'static str> {
                match self {
                    Self::Everything => None,
                    $( Self::$link => Some($link_word), )*
                }
            }
        }

        impl<S> Fault<S> {
            /// The kind in files and outcomes.
            pub const fn kind(&self) -> &'static str {
                match self {
                    Self::Partition(_) => "partition",
                    Self::Cut(_) | Self::CutRooms(_) => "cut",
                    Self::Heal | Self::HealLinks(_) | Self::HealRooms(_) => "heal",
                    Self::Clear(_) => "clear",
                    $( Self::$link(_) => $link_word, )*
                    $( Self::$node(_) => $node_word, )*
                    $( Self::$part(fault) => fault.kind(), )*
                }
            }

            /// Reads the object after a word of a file.
            pub fn read<'de, A: VariantAccess<'de>>(word: &str, object: A) -> Result<Self, A::Error>
            where
                S: Deserialize<'de>,
            {
                match word {
                    "partition" => object.newtype_variant().map(Self::Partition),
                    "cut" => object.newtype_variant().map(cut::Links::cut),
                    "heal" => object.newtype_variant().map(cut::Links::heal),
                    "clear" => object.newtype_variant().map(clear::Form::fault),
                    $( $link_word => object.newtype_variant().map(Self::$link), )*
                    $( $node_word => object.newtype_variant().map(Self::$node), )*
                    $( _ if $part_type::<S>::WORDS.iter().any(|(known, _)| *known == word) => {
                        $part_type::read(word, object).map(Self::$part)
                    } )*
                    _ => Err(serde::de::Error::unknown_variant(word, &[])),
                }
            }

            /// Replaces the targets. `find` also gets the name of their field in files.
            pub fn resolve_fields<T, E>(
                &self,
                mut find: impl FnMut(&'static str, &[S]) -> Result<Vec<T>, E>,
            ) -> Result<Fault<T>, E> {
                Ok(match self {
                    Self::Partition(fault) => Fault::Partition(fault.resolve(&mut find)?),
                    Self::Heal => Fault::Heal,
                    Self::Cut(fault) => Fault::Cut(fault.resolve(&mut find)?),
                    Self::HealLinks(fault) => Fault::HealLinks(fault.resolve(&mut find)?),
                    Self::CutRooms(links) => Fault::CutRooms(links.clone()),
                    Self::HealRooms(links) => Fault::HealRooms(links.clone()),
                    Self::Clear(clear) => Fault::Clear(*clear),
                    $( Self::$link(fault) => Fault::$link(fault.resolve(&mut find)?), )*
                    $( Self::$node(fault) => Fault::$node(fault.resolve(&mut find)?), )*
                    $( Self::$part(fault) => Fault::$part(fault.resolve(&mut find)?), )*
                })
            }

            /// The fault in one sentence: `cut the links from n1`.
            pub fn sentence(&self) -> String
            where
                S: Display,
            {
                match self {
                    Self::Partition(fault) => fault.sentence(),
                    Self::Heal => "heal".to_owned(),
                    Self::Cut(fault) => cut::sentence("cut", &fault.ends(), fault.both),
                    Self::HealLinks(fault) => cut::sentence("heal", &fault.ends(), fault.both),
                    Self::CutRooms(links) => cut::sentence_of_rooms("cut", links),
                    Self::HealRooms(links) => cut::sentence_of_rooms("heal", links),
                    Self::Clear(clear) => clear.sentence(),
                    $( Self::$link(fault) => fault.sentence(&fault.ends()), )*
                    $( Self::$node(fault) => fault.sentence(), )*
                    $( Self::$part(fault) => fault.sentence(), )*
                }
            }

            /// What `clear` calls a fault of links, and its description for figures.
            fn link_fault(&self) -> Option<(Clear, String)> {
                match self {
                    $( Self::$link(fault) => Some((Clear::$link, fault.words())), )*
                    _ => None,
                }
            }
        }

        impl Fault {
            /// The words in files, each with a description.
            pub fn words() -> Vec<(&'static str, &'static str)> {
                let partition = "The network is divided into groups that cannot exchange messages.";
                let cut = "Messages over the selected links are lost, in one direction or in both.";
                let words = [
                    ("partition", partition),
                    ("cut", cut),
                    $( ($link_word, $link_about), )*
                    $( ($node_word, $node_about), )*
                ];
                let parts = [$( $part_type::<NodeId>::WORDS, )*];
                let ends = [("heal", "Cut links work again."), ("clear", "Faults of links end.")];
                let all = words.iter().chain(parts.into_iter().flatten()).chain(&ends);
                all.map(|(word, about)| (*word, about.trim_ascii())).collect()
            }

            /// Changes the network, if it is a fault of the network.
            pub(crate) fn apply(&self, network: &mut Network) {
                match self {
                    Self::Partition(fault) => network.partition(&fault.groups),
                    Self::Cut(fault) => network.cut(&fault.scope(), fault.both),
                    Self::HealLinks(fault) => _ = network.heal_links(&fault.scope(), fault.both),
                    Self::CutRooms(links) => network.cut_rooms(links),
                    Self::HealRooms(links) => _ = network.heal_rooms(links),
                    Self::Recover(fault) => network.recover(&fault.nodes),
                    $( Self::$link(fault) => fault.apply(network), )*
                    _ => {}
                }
            }

            /// The links of a link fault.
            pub(crate) fn scope(&self) -> Option<Scope> {
                match self {
                    $( Self::$link(fault) => Some(fault.scope()), )*
                    _ => None,
                }
            }

            /// How often faults of this kind took effect on messages.
            pub(crate) fn effects(kind: &str, network: &Network) -> u64 {
                match kind {
                    "partition" => network.affected.partition,
                    "cut" => network.affected.cut,
                    $( $link_word => $link_type::effects(network), )*
                    _ => 0,
                }
            }
        }
    };
}
pub(super) use faults;
