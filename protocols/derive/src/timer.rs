//! The derive macro of timers.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DeriveInput, Error};

use crate::variant::{Variant, meanings, variants};

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let name = &input.ident;
    let variants =
        variants(input, "timer", &["means", "of", "deadline", "attempt", "pause", "by"])?;
    let names: Vec<String> = variants.iter().map(Variant::kebab).collect();
    let mut plain = 0_u16;
    let mut keyed = 0_u16;
    let slots: TokenStream = variants
        .iter()
        .map(|variant| {
            let (slot, next) = match variant.only_field() {
                Some(_) => (quote!(Keyed(#keyed, u64::from(it))), &mut keyed),
                None => (quote!(Plain(#plain)), &mut plain),
            };
            *next += 1;
            variant.arm(quote!(__engine::TimerSlot::#slot))
        })
        .collect();
    let name_arms: TokenStream =
        variants.iter().zip(&names).map(|(variant, name)| variant.arm(quote!(#name))).collect();
    let timers = variants.iter().zip(&names).map(|(variant, name)| {
        let timer = variant.name;
        let key = variant.only_field().map(|_| quote!((Default::default())));
        quote!(#name => Some(Self::#timer #key),)
    });
    let meanings = meanings(&variants, &quote!(self));
    let wait = wait(&variants)?;
    let has = |wanted: &str| variants.iter().any(|variant| variant.name == wanted);
    let client_timers = (has("Retry") && has("GiveUp")).then(|| {
        quote! {
            impl __kit::ClientTimers for #name {
                const RETRY: Self = Self::Retry;
                const GIVE_UP: Self = Self::GiveUp;
            }
        }
    });
    Ok(quote! {
        impl #name {
            /// The names of all timers.
            pub const NAMES: &'static [&'static str] = &[#(#names),*];

            #wait
        }

        impl __engine::Timer for #name {
            const PLAIN: u16 = #plain;
            fn slot(self) -> __engine::TimerSlot { match self { #slots } }
            fn name(self) -> &'static str { match self { #name_arms } }
            #meanings
            fn named(name: &str) -> Option<Self> {
                match name {
                    #(#timers)*
                    _ => None,
                }
            }
        }

        #client_timers
    })
}

/// The method `wait`; nothing if no variant declares one.
fn wait(variants: &[Variant<'_>]) -> syn::Result<TokenStream> {
    let mut arms = Vec::new();
    let mut protocol = None;
    for variant in variants {
        let Some(wait) = unnamed_wait(variant) else {
            if variant.has("by") {
                let what = "`by` needs `deadline`, `attempt` or `pause`";
                return Err(Error::new_spanned(variant.name, what));
            }
            continue;
        };
        let Some(of) = variant.value("of") else {
            let what = "a wait needs `#[timer(of = PROTOCOL)]` on the enum";
            return Err(Error::new_spanned(variant.name, what));
        };
        protocol = Some(of);
        let wait = match variant.value("by") {
            Some(field) => quote!(__kit::by_setting!(#wait, #of, config.#field)),
            None => wait,
        };
        arms.push(variant.arm(quote!(Some(#wait))));
    }
    let Some(protocol) = protocol else { return Ok(TokenStream::new()) };
    let others = (arms.len() < variants.len()).then(|| quote!(_ => None,));
    Ok(quote! {
        /// What a node has waited for when this timer fires.
        pub(crate) fn wait(
            self,
            config: &<<#protocol as __engine::Protocol>::Node as __engine::Node>::Config,
        ) -> Option<__engine::Wait> {
            match self { #(#arms)* #others }
        }
    })
}

/// The wait of a variant, without its setting.
fn unnamed_wait(variant: &Variant<'_>) -> Option<TokenStream> {
    let kinds =
        [("deadline", quote!(Deadline)), ("attempt", quote!(Attempt)), ("pause", quote!(Pause))];
    kinds.into_iter().find_map(|(argument, kind)| {
        let clause = variant.value(argument)?;
        Some(quote!(__engine::Wait::new(__engine::WaitKind::#kind, __kit::caption!(#clause))))
    })
}
