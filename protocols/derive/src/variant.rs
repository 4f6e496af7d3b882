//! The variants of an enum with their attributes, and the `match` expressions over them.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::punctuated::Punctuated;
use syn::{Attribute, Data, DeriveInput, Error, Field, Fields, Ident, LitStr, Token};

/// One `name`, `name = value` or `name("a", "b")` of an attribute.
pub(crate) struct Argument {
    pub(crate) name: Ident,
    pub(crate) value: Option<TokenStream>,
    pub(crate) list: Vec<LitStr>,
}

impl Parse for Argument {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let name = input.parse()?;
        let mut value = None;
        let mut list = Vec::new();
        if input.peek(syn::token::Paren) {
            let content;
            syn::parenthesized!(content in input);
            list =
                Punctuated::<LitStr, Token![,]>::parse_terminated(&content)?.into_iter().collect();
        } else if input.peek(Token![=]) {
            input.parse::<Token![=]>()?;
            value = Some(expression(input)?);
        }
        Ok(Self { name, value, list })
    }
}

/// The tokens up to the next comma. Commas in parentheses and braces belong to the expression.
pub(crate) fn expression(input: ParseStream<'_>) -> syn::Result<TokenStream> {
    let mut tokens = TokenStream::new();
    while !input.is_empty() && !input.peek(Token![,]) {
        tokens.extend([input.parse::<TokenTree>()?]);
    }
    if tokens.is_empty() { Err(input.error("expected a value")) } else { Ok(tokens) }
}

pub(crate) fn arguments(attributes: &[Attribute], of: &str) -> syn::Result<Vec<Argument>> {
    let mut all = Vec::new();
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident(of)) {
        all.extend(attribute.parse_args_with(Punctuated::<Argument, Token![,]>::parse_terminated)?);
    }
    Ok(all)
}

pub(crate) fn reject_unknown(arguments: &[Argument], known: &[&str]) -> syn::Result<()> {
    let is_known = |argument: &Argument| known.iter().any(|name| argument.name == name);
    let Some(other) = arguments.iter().find(|argument| !is_known(argument)) else { return Ok(()) };
    let what = format!("unknown argument; accepted are `{}`", known.join("`, `"));
    Err(Error::new_spanned(&other.name, what))
}

/// A variant.
pub(crate) struct Variant<'a> {
    pub(crate) name: &'a Ident,
    attributes: &'a [Attribute],
    fields: &'a Fields,
    arguments: Vec<Argument>,
    attribute: &'static str,
}

/// Returns the variants of an enum. `known` are the accepted arguments of `attribute`.
pub(crate) fn variants<'a>(
    input: &'a DeriveInput,
    attribute: &'static str,
    known: &[&str],
) -> syn::Result<Vec<Variant<'a>>> {
    let Data::Enum(data) = &input.data else {
        return Err(Error::new_spanned(&input.ident, "only an enum can derive this"));
    };
    let of_variant = |variant: &'a syn::Variant| {
        let defaults = arguments(&input.attrs, attribute)?;
        let mut arguments = arguments(&variant.attrs, attribute)?;
        arguments.extend(defaults);
        reject_unknown(&arguments, known)?;
        Ok(Variant {
            name: &variant.ident,
            attributes: &variant.attrs,
            fields: &variant.fields,
            arguments,
            attribute,
        })
    };
    data.variants.iter().map(of_variant).collect()
}

impl Variant<'_> {
    /// The name in kebab-case: `became-leader`.
    pub(crate) fn kebab(&self) -> String {
        let mut kebab = String::new();
        for letter in self.name.to_string().chars() {
            if letter.is_uppercase() && !kebab.is_empty() {
                kebab.push('-');
            }
            kebab.extend(letter.to_lowercase());
        }
        kebab
    }

    /// Its doc comment, on one line.
    pub(crate) fn about(&self) -> String {
        let docs = self.attributes.iter().filter(|attribute| attribute.path().is_ident("doc"));
        let line = |doc: &Attribute| {
            let text = doc.meta.require_name_value().ok()?.value.to_token_stream();
            Some(syn::parse2::<LitStr>(text).ok()?.value().trim().to_owned())
        };
        docs.filter_map(line).collect::<Vec<_>>().join(" ")
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.arguments.iter().any(|argument| argument.name == name)
    }

    pub(crate) fn value(&self, name: &str) -> Option<&TokenStream> {
        self.arguments.iter().find(|argument| argument.name == name)?.value.as_ref()
    }

    /// The values of an argument that may be repeated.
    fn values(&self, name: &'static str) -> impl Iterator<Item = &TokenStream> {
        let named = self.arguments.iter().filter(move |argument| argument.name == name);
        named.filter_map(|argument| argument.value.as_ref())
    }

    /// The value if it is a string literal.
    pub(crate) fn text(&self, name: &str) -> Option<LitStr> {
        syn::parse2(self.value(name)?.clone()).ok()
    }

    /// The strings of `name("a", "b")`.
    pub(crate) fn list(&self, name: &str) -> &[LitStr] {
        let argument = self.arguments.iter().find(|argument| argument.name == name);
        argument.map_or(&[], |argument| &argument.list)
    }

    /// The single field of a variant like `Vote(VoteReply)`.
    pub(crate) fn only_field(&self) -> Option<&Field> {
        let Fields::Unnamed(fields) = self.fields else { return None };
        if fields.unnamed.len() == 1 { fields.unnamed.first() } else { None }
    }

    /// The names of all fields, and whether each is hidden from the details.
    pub(crate) fn fields(&self) -> syn::Result<Vec<(Ident, bool)>> {
        let named = |field: &Field| {
            let is_hidden =
                arguments(&field.attrs, self.attribute)?.iter().any(|it| it.name == "hidden");
            let name = field.ident.clone().unwrap_or_else(|| format_ident!("it"));
            Ok((name, is_hidden))
        };
        self.fields.iter().map(named).collect()
    }

    /// One arm of a `match` on `self`. Binds the fields that `body` uses.
    pub(crate) fn arm(&self, body: impl ToTokens) -> TokenStream {
        let name = self.name;
        let body = body.to_token_stream();
        let mut used = Vec::new();
        words(&body, &mut used);
        let bound = self.fields.iter().filter_map(|field| field.ident.as_ref());
        let bound = bound.filter(|field| used.iter().any(|word| *field == word));
        match self.fields {
            Fields::Named(_) => quote!(Self::#name { #(#bound,)* .. } => #body,),
            Fields::Unnamed(_) if used.iter().any(|word| word == "it") => {
                quote!(Self::#name(it) => #body,)
            }
            Fields::Unnamed(_) => quote!(Self::#name(..) => #body,),
            Fields::Unit => quote!(Self::#name => #body,),
        }
    }
}

/// The method `meanings` with this receiver; nothing if no variant has any.
pub(crate) fn meanings(variants: &[Variant<'_>], receiver: &TokenStream) -> TokenStream {
    let lists = |variant: &Variant<'_>| -> Vec<TokenStream> {
        let optional = |meaning| quote!(Into::<Option<__engine::Meaning>>::into(#meaning));
        let own = variant.values("means").map(optional);
        let inner = variant.has("inner").then(|| quote!(__engine::Fact::meanings(it)));
        own.chain(variant.values("meanings").cloned()).chain(inner).collect()
    };
    let arms = variants.iter().filter_map(|variant| {
        let lists = lists(variant);
        (!lists.is_empty()).then(|| variant.arm(quote!({ #(all_meanings.extend(#lists);)* })))
    });
    let arms: Vec<TokenStream> = arms.collect();
    if arms.is_empty() {
        return TokenStream::new();
    }
    let others = (arms.len() < variants.len()).then(|| quote!(_ => {}));
    quote! {
        fn meanings(#receiver) -> Vec<__engine::Meaning> {
            let mut all_meanings = Vec::new();
            match self { #(#arms)* #others }
            all_meanings
        }
    }
}

/// Collects all identifiers, also those in the placeholders of format strings.
fn words(tokens: &TokenStream, found: &mut Vec<String>) {
    for token in tokens.clone() {
        match token {
            TokenTree::Group(group) => words(&group.stream(), found),
            TokenTree::Ident(ident) => found.push(ident.to_string()),
            TokenTree::Literal(literal) => {
                let text = literal.to_string();
                let inside = text.split('{').skip(1).filter_map(|part| part.split('}').next());
                let names = inside.filter_map(|part| part.split([':', '.']).next());
                found.extend(names.map(str::to_owned));
            }
            TokenTree::Punct(_) => {}
        }
    }
}

/// The constant list of all names in `parts`, which are lists.
pub(crate) fn joined(parts: impl Iterator<Item = TokenStream>) -> TokenStream {
    quote! {{
        const PARTS: &[&[&str]] = &[#(#parts),*];
        &__kit::joined::<{ __kit::count(PARTS) }>(PARTS)
    }}
}
