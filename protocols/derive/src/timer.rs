//! The derive macro of timers.

use proc_macro2::TokenStream;
use quote::quote;
use syn::DeriveInput;

use crate::variant::{Variant, meanings, variants};

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let name = &input.ident;
    let variants = variants(input, "timer", &["means"])?;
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
