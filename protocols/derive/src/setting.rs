//! The derive macro of settings.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Attribute, Data, DeriveInput, Error, Ident, LitStr, Token};

use crate::variant::{Argument, arguments, expression, reject_unknown};

const OF_STRUCTS: &[&str] = &["group", "errors_name_options", "profiles"];
const OF_FIELDS: &[&str] = &[
    "default",
    "range",
    "positive",
    "random",
    "fixed",
    "drawn_before",
    "options",
    "in_profile",
    "written",
];

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let name = &input.ident;
    let Data::Struct(data) = &input.data else {
        return Err(Error::new_spanned(name, "only a struct can derive this"));
    };
    let of_struct = Arguments::read(&input.attrs, OF_STRUCTS)?;
    let group: Option<LitStr> = of_struct.value("group").cloned().map(syn::parse2).transpose()?;
    let prefix = group.map_or_else(String::new, |group| format!("{}.", group.value()));
    let fields = data.fields.iter().map(|field| Field::read(field, &prefix));
    let fields = fields.collect::<syn::Result<Vec<_>>>()?;

    let names = fields.iter().map(|field| &field.name);
    let defaults = fields.iter().map(Field::default_value);
    let settings = settings(&fields)?;
    let options = options(&fields)?;
    let check_ranges = check_ranges(&fields, of_struct.find("errors_name_options").is_some());
    let profiles = of_struct.find("profiles").map(|names| profiles(name, &names.list, &fields));
    let profiles = profiles.transpose()?;
    Ok(quote! {
        #profiles

        impl Default for #name {
            fn default() -> Self { Self { #(#names: #defaults),* } }
        }

        impl #name { #settings #options #check_ranges }
    })
}

/// For settings with profiles: the struct `Written`, in which a file can leave out each of them.
pub(crate) fn written_type(input: &DeriveInput) -> syn::Result<Option<TokenStream>> {
    let Data::Struct(data) = &input.data else { return Ok(None) };
    if Arguments::read(&input.attrs, OF_STRUCTS)?.find("profiles").is_none() {
        return Ok(None);
    }
    let fields = data.fields.iter().map(|field| Ok(Field::read(field, "")?.written()));
    let fields = fields.collect::<syn::Result<Vec<_>>>()?;
    Ok(Some(quote! {
        #[derive(Clone, Debug, Default, ::serde::Deserialize, ::schemars::JsonSchema)]
        #[serde(deny_unknown_fields, default)]
        struct Written { #(#fields),* }
    }))
}

/// A constructor for each of two profiles, and the method that takes the values of a file.
fn profiles(name: &Ident, profiles: &[LitStr], fields: &[Field]) -> syn::Result<TokenStream> {
    let [first, second] = profiles else {
        return Err(Error::new_spanned(name, "expected the names of two profiles"));
    };
    let names: Vec<&Ident> = fields.iter().map(|field| &field.name).collect();
    let first_defaults = fields.iter().map(Field::default_value);
    let second_defaults = fields.iter().map(Field::value_in_profile);
    let first: Ident = first.parse()?;
    let second: Ident = second.parse()?;
    let first_doc = format!("The defaults of the profile `{first}`.");
    let second_doc = format!("The defaults of the profile `{second}`.");
    let plain = fields.iter().filter(|field| field.arguments.value("written").is_none());
    let plain: Vec<&Ident> = plain.map(|field| &field.name).collect();
    Ok(quote! {
        impl #name {
            #[doc = #first_doc]
            pub const fn #first() -> Self { Self { #(#names: #first_defaults),* } }

            #[doc = #second_doc]
            pub const fn #second() -> Self { Self { #(#names: #second_defaults),* } }

            fn take_written(&mut self, written: &Written) {
                #(if let Some(value) = written.#plain { self.#plain = value; })*
            }
        }
    })
}

/// The constant `SETTINGS`; nothing if no field says how it is drawn.
fn settings(fields: &[Field]) -> syn::Result<Option<TokenStream>> {
    if fields.iter().all(|field| field.setting().is_none()) {
        return Ok(None);
    }
    let mut order: Vec<&Field> = fields.iter().collect();
    for field in fields {
        let Some(next) = field.arguments.value("drawn_before") else { continue };
        let next: Ident = syn::parse2(next.clone())?;
        order.retain(|other| other.name != field.name);
        let place = order.iter().position(|other| other.name == next);
        let place = place.ok_or_else(|| Error::new_spanned(&next, "expected another field"))?;
        order.insert(place, field);
    }
    let rows = order.into_iter().map(|field| {
        let missing = || Error::new_spanned(&field.name, "expected `random` or `fixed`");
        field.setting().ok_or_else(missing)
    });
    let rows = rows.collect::<syn::Result<Vec<_>>>()?;
    Ok(Some(quote!(pub(crate) const SETTINGS: &'static [__engine::Setting] = &[#(#rows),*];)))
}

/// The constant `OPTIONS`; nothing if there are none.
fn options(fields: &[Field]) -> syn::Result<Option<TokenStream>> {
    let mut own = Vec::new();
    for field in fields {
        for spelling in &field.spellings {
            own.push(spelling.row(field)?);
        }
    }
    let groups: Vec<&TokenStream> =
        fields.iter().filter_map(|field| field.arguments.value("options")).collect();
    if own.is_empty() && groups.is_empty() {
        return Ok(None);
    }
    Ok(Some(quote! {
        pub(crate) const OPTIONS: &'static [__engine::Spelling] = {
            const OWN: &[__engine::Spelling] = &[#(#own),*];
            const COUNT: usize = OWN.len() #(+ #groups.len())*;
            &__kit::joined_options::<COUNT>(&[OWN #(, #groups)*])
        };
    }))
}

/// The method `check_ranges`; nothing if no field has a range.
fn check_ranges(fields: &[Field], errors_name_options: bool) -> Option<TokenStream> {
    let checks: Vec<TokenStream> =
        fields.iter().filter_map(|field| field.check(errors_name_options)).collect();
    if checks.is_empty() {
        return None;
    }
    Some(quote! {
        pub(crate) fn check_ranges(&self) -> ::core::result::Result<(), String> {
            #(#checks?;)*
            Ok(())
        }
    })
}

/// The arguments of all attributes `setting` of a struct or a field.
struct Arguments(Vec<Argument>);

impl Arguments {
    fn read(attributes: &[Attribute], known: &[&str]) -> syn::Result<Self> {
        let all = arguments(attributes, "setting")?;
        reject_unknown(&all, known)?;
        Ok(Self(all))
    }

    fn find(&self, name: &str) -> Option<&Argument> {
        self.0.iter().find(|argument| argument.name == name)
    }

    fn value(&self, name: &str) -> Option<&TokenStream> {
        self.find(name)?.value.as_ref()
    }
}

/// A field with its attributes.
struct Field {
    name: Ident,
    /// The name in scenario files, after that of its group: `sentinel.quorum`.
    path: String,
    is_optional: bool,
    /// Its type, without `Option`.
    value_type: TokenStream,
    arguments: Arguments,
    spellings: Vec<Spelling>,
    docs: Vec<Attribute>,
}

impl Field {
    fn read(field: &syn::Field, prefix: &str) -> syn::Result<Self> {
        let Some(name) = field.ident.clone() else {
            return Err(Error::new_spanned(&field.ty, "a setting needs a name"));
        };
        let tokens: Vec<TokenTree> = field.ty.to_token_stream().into_iter().collect();
        let optional_type = match tokens.as_slice() {
            [TokenTree::Ident(outer), _, inner @ .., _] if outer == "Option" => Some(inner),
            _ => None,
        };
        let lines = field.attrs.iter().filter(|line| line.path().is_ident("spelling"));
        let spellings = lines.map(Attribute::parse_args::<Spelling>);
        Ok(Self {
            path: format!("{prefix}{name}"),
            name,
            is_optional: optional_type.is_some(),
            value_type: optional_type.unwrap_or(tokens.as_slice()).iter().cloned().collect(),
            arguments: Arguments::read(&field.attrs, OF_FIELDS)?,
            spellings: spellings.collect::<syn::Result<_>>()?,
            docs: field.attrs.iter().filter(|line| line.path().is_ident("doc")).cloned().collect(),
        })
    }

    fn default_value(&self) -> TokenStream {
        self.arguments.value("default").map_or_else(|| quote!(Default::default()), with_durations)
    }

    /// Its default in the second profile.
    fn value_in_profile(&self) -> TokenStream {
        self.arguments.value("in_profile").map_or_else(|| self.default_value(), with_durations)
    }

    /// Its field in the struct `Written`.
    fn written(&self) -> TokenStream {
        let Self { name, value_type, docs, .. } = self;
        let own_type = self.arguments.value("written").cloned();
        let written_type = own_type.unwrap_or_else(|| quote!(Option<#value_type>));
        quote!(#(#docs)* #name: #written_type)
    }

    /// Its row in `SETTINGS`.
    fn setting(&self) -> Option<TokenStream> {
        let path = &self.path;
        if let Some(reason) = self.arguments.value("fixed") {
            return Some(quote!(__engine::Setting::fixed(#path, #reason)));
        }
        let values = &self.arguments.find("random")?.list;
        Some(quote!(__engine::Setting::one_of(#path, &[#(#values),*])))
    }

    /// The call that gives its range to one of its options.
    fn range_of_option(&self) -> Option<TokenStream> {
        let value_type = &self.value_type;
        let positive = self.arguments.find("positive").map(|_| {
            let bound = quote!(::core::ops::Bound);
            quote!((#bound::Excluded(<#value_type>::default()), #bound::Unbounded))
        });
        let range = self.arguments.value("range").map(with_durations).or(positive)?;
        let check = quote!(__kit::check_option::<#value_type>(spelling, value, &(#range)));
        Some(quote!(.in_range(|spelling, value| #check)))
    }

    /// The call that checks its range.
    fn check(&self, errors_name_options: bool) -> Option<TokenStream> {
        let label = match self.spellings.first() {
            Some(spelling) if errors_name_options => spelling.option.value(),
            _ => self.path.clone(),
        };
        let name = &self.name;
        let value = if self.is_optional { quote!(self.#name) } else { quote!(Some(self.#name)) };
        if let Some(range) = self.arguments.value("range").map(with_durations) {
            return Some(quote!(__kit::check_range(#label, #value, &(#range))));
        }
        self.arguments.find("positive").map(|_| quote!(__kit::check_positive(#label, #value)))
    }
}

/// The content of an attribute `spelling`: `"tickTime", Millis, assumed = "3000"`.
struct Spelling {
    option: LitStr,
    unit: TokenStream,
    /// `assumed` or `implies`.
    extra: Option<Argument>,
}

impl Parse for Spelling {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let option = input.parse()?;
        input.parse::<Token![,]>()?;
        let unit = expression(input)?;
        if input.is_empty() {
            return Ok(Self { option, unit, extra: None });
        }
        input.parse::<Token![,]>()?;
        let extra: Argument = input.parse()?;
        reject_unknown(std::slice::from_ref(&extra), &["assumed", "implies"])?;
        Ok(Self { option, unit, extra: Some(extra) })
    }
}

impl Spelling {
    /// Its row in `OPTIONS`.
    fn row(&self, field: &Field) -> syn::Result<TokenStream> {
        let Self { option, unit, extra } = self;
        let path = &field.path;
        let range = field.range_of_option();
        let row = quote!(__engine::Spelling::new(#option, #path, __engine::Unit::#unit) #range);
        let Some(extra) = extra else { return Ok(row) };
        if extra.name == "implies" {
            let value = &extra.value;
            return Ok(quote!(#row.implying(#value)));
        }
        if let Some(value) = &extra.value {
            return Ok(quote!(#row.assuming(#value)));
        }
        let Some(default) = self.written_default(field) else {
            let what = "the default has no form in this unit; write `assumed = \"...\"`";
            return Err(Error::new_spanned(&extra.name, what));
        };
        Ok(quote!(#row.assuming(#default)))
    }

    /// The default of the field as a value of this option: `15000` for `15s`.
    fn written_default(&self, field: &Field) -> Option<String> {
        let default = field.arguments.value("default")?.to_string();
        let number = match self.unit.to_string().as_str() {
            "YesNo" if default == "true" => return Some("yes".to_owned()),
            "YesNo" if default == "false" => return Some("no".to_owned()),
            "Number" => whole_number(&default)?,
            "Millis" => millis(&default)?,
            "Seconds" => whole_number(default.strip_suffix('s')?)?,
            _ => return None,
        };
        Some(number.to_string())
    }
}

/// Replaces literals such as `150ms` and `20s` by values of `Duration`.
fn with_durations(tokens: &TokenStream) -> TokenStream {
    let replace = |token: TokenTree| match millis(&token.to_string()) {
        Some(length) => quote!(__engine::Duration::millis(#length)),
        None => TokenStream::from(token),
    };
    tokens.clone().into_iter().map(replace).collect()
}

fn millis(literal: &str) -> Option<u64> {
    match literal.strip_suffix("ms") {
        Some(number) => whole_number(number),
        None => whole_number(literal.strip_suffix('s')?)?.checked_mul(1_000),
    }
}

fn whole_number(literal: &str) -> Option<u64> {
    literal.replace('_', "").parse().ok()
}
