//! The derive macro of messages.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DeriveInput, Error};

use crate::variant::{Variant, joined, meanings, variants};

const ARGUMENTS: &[&str] = &[
    "kind", "kinds", "label", "bytes", "epoch", "topics", "routine", "request", "response",
    "means", "meanings",
];

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let name = &input.ident;
    let variants = variants(input, "message", ARGUMENTS)?;
    let kinds = joined(variants.iter().map(|variant| {
        let kind = variant.name.to_string();
        variant.value("kinds").map_or(quote!(&[#kind]), Clone::clone)
    }));
    let arms = |body: &dyn Fn(&Variant<'_>) -> TokenStream| -> TokenStream {
        variants.iter().map(|variant| variant.arm(body(variant))).collect()
    };
    let kind = arms(&|variant| {
        let kind = variant.name.to_string();
        variant.value("kind").map_or(quote!(#kind), Clone::clone)
    });
    let bytes = arms(&|variant| match variant.value("bytes") {
        Some(bytes) => quote!(#bytes),
        None if is_of_client(variant) => quote!(64),
        None => quote!(32),
    });
    let epoch = arms(&|variant| {
        let epoch = variant.value("epoch");
        epoch.map_or(quote!(None), |epoch| quote!(Option::<u64>::from((#epoch).to_owned())))
    });
    let topics = arms(&|variant| {
        let unknown = quote!(__engine::Topics::UNKNOWN);
        variant.value("topics").map_or(unknown, |topics| quote!(#topics))
    });
    let routine = arms(&|variant| match variant.value("routine") {
        Some(condition) => quote!(#condition),
        None if variant.has("routine") => quote!(true),
        None => quote!(false),
    });
    let label = arms(&label);
    let meanings = meanings(&variants, &quote!(&self));
    let client_message = client_message(input, &variants)?;
    Ok(quote! {
        impl #name {
            /// The kinds of all messages.
            pub const KINDS: &'static [&'static str] = #kinds;
        }

        impl __engine::Payload for #name {
            fn kind(&self) -> &'static str { match self { #kind } }
            fn bytes(&self) -> u32 { match self { #bytes } }
            fn epoch(&self) -> Option<u64> { match self { #epoch } }
            fn topics(&self) -> __engine::Topics { match self { #topics } }
            fn is_routine(&self) -> bool { match self { #routine } }
            #meanings
        }

        impl ::std::fmt::Display for #name {
            fn fmt(&self, f: &mut ::std::fmt::Formatter<'_>) -> ::std::fmt::Result {
                match self { #label }
            }
        }

        #client_message
    })
}

fn is_of_client(variant: &Variant<'_>) -> bool {
    variant.has("request") || variant.has("response")
}

fn label(variant: &Variant<'_>) -> TokenStream {
    let kind = variant.name.to_string();
    match (variant.text("label"), variant.value("label")) {
        (Some(format), _) => quote!(write!(f, #format)),
        (None, Some(value)) => quote!(::std::fmt::Display::fmt(&#value, f)),
        (None, None) if is_of_client(variant) => quote!(::std::fmt::Display::fmt(it, f)),
        (None, None) => quote!(f.write_str(#kind)),
    }
}

/// The messages between clients and servers, if the enum has them.
fn client_message(input: &DeriveInput, variants: &[Variant<'_>]) -> syn::Result<TokenStream> {
    let find = |role: &str| variants.iter().find(|variant| variant.has(role));
    let (request, response) = match (find("request"), find("response")) {
        (Some(request), Some(response)) => (request.name, response.name),
        (None, None) => return Ok(TokenStream::new()),
        (Some(_), None) | (None, Some(_)) => {
            let what = "one variant needs `request`, and one `response`";
            return Err(Error::new_spanned(&input.ident, what));
        }
    };
    let name = &input.ident;
    Ok(quote! {
        impl __kit::ClientMessage for #name {
            fn request(request: __kit::Request) -> Self { Self::#request(request) }
            fn response(response: __kit::Response) -> Self { Self::#response(response) }
            fn into_response(self) -> Option<__kit::Response> {
                if let Self::#response(response) = self { Some(response) } else { None }
            }
        }
    })
}
