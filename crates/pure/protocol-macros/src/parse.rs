//! The syntax of `records!` and `messages!`.

use heck::{ToLowerCamelCase, ToShoutySnakeCase};
use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::{
    Attribute, Error, Expr, Ident, LitInt, LitStr, Result, Token, Type, Visibility, braced,
    bracketed,
};

const FLAGS: [&str; 9] = [
    "document",
    "value",
    "tenant",
    "root",
    "internal",
    "hidden",
    "pooled",
    "no_overwrite",
    "counted",
];

pub(crate) struct Item {
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) visibility: Visibility,
    pub(crate) ident: Ident,
    pub(crate) body: Body,
}

pub(crate) enum Body {
    Struct(Vec<Member>),
    Enum { repr: Ident, variants: Vec<Variant> },
}

pub(crate) enum Member {
    Stored(Box<Field>),
    Computed(LitStr, Box<Expr>),
}

pub(crate) struct Field {
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) visibility: Visibility,
    pub(crate) ident: Ident,
    pub(crate) ty: Type,
    pub(crate) tag: LitInt,
    /// Its name in exports.
    pub(crate) name: String,
    pub(crate) enumeration: Option<Ident>,
    /// A constant or a constructor call of `Feature`.
    pub(crate) requires: Option<Expr>,
    pub(crate) flags: Vec<Ident>,
}

impl Field {
    pub(crate) fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|it| it == flag)
    }
}

pub(crate) struct Variant {
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) ident: Ident,
    pub(crate) number: LitInt,
    pub(crate) name: String,
}

#[derive(Default)]
struct Options {
    name: Option<String>,
    enumeration: Option<Ident>,
    requires: Option<Expr>,
    flags: Vec<Ident>,
}

pub(crate) fn items(input: ParseStream) -> Result<Vec<Item>> {
    std::iter::from_fn(|| (!input.is_empty()).then(|| item(input))).collect()
}

fn item(input: ParseStream) -> Result<Item> {
    let attributes = Attribute::parse_outer(input)?;
    let visibility = input.parse()?;
    if input.parse::<Option<Token![enum]>>()?.is_some() {
        let (ident, _, repr) = (input.parse()?, input.parse::<Token![:]>()?, input.parse()?);
        let variants = list(input, variant)?;
        return Ok(Item { attributes, visibility, ident, body: Body::Enum { repr, variants } });
    }
    input.parse::<Token![struct]>()?;
    Ok(Item {
        attributes,
        visibility,
        ident: input.parse()?,
        body: Body::Struct(list(input, member)?),
    })
}

/// A comma-separated list in braces.
fn list<T>(input: ParseStream, element: fn(ParseStream) -> Result<T>) -> Result<Vec<T>> {
    let content;
    braced!(content in input);
    Ok(content.parse_terminated(element, Token![,])?.into_iter().collect())
}

fn member(input: ParseStream) -> Result<Member> {
    if let Some(name) = input.parse::<Option<LitStr>>()? {
        input.parse::<Token![=>]>()?;
        return Ok(Member::Computed(name, input.parse()?));
    }
    let attributes = Attribute::parse_outer(input)?;
    let visibility = input.parse()?;
    let (ident, _, ty) = (input.parse::<Ident>()?, input.parse::<Token![:]>()?, input.parse()?);
    let (tag, Options { name, enumeration, requires, flags }) = number_and_options(input)?;
    let name = name.unwrap_or_else(|| ident.to_string().to_lower_camel_case());
    let field =
        Field { attributes, visibility, ident, ty, tag, name, enumeration, requires, flags };
    Ok(Member::Stored(Box::new(field)))
}

fn variant(input: ParseStream) -> Result<Variant> {
    let (attributes, ident) = (Attribute::parse_outer(input)?, input.parse::<Ident>()?);
    let (number, options) = number_and_options(input)?;
    let name = options.name.unwrap_or_else(|| ident.to_string().to_shouty_snake_case());
    Ok(Variant { attributes, ident, number, name })
}

/// `= 7`, or `= 7 [option, ...]`.
fn number_and_options(input: ParseStream) -> Result<(LitInt, Options)> {
    input.parse::<Token![=]>()?;
    let (number, mut options) = (input.parse()?, Options::default());
    if !input.peek(syn::token::Bracket) {
        return Ok((number, options));
    }
    let content;
    bracketed!(content in input);
    while !content.is_empty() {
        let key = Ident::parse_any(&content)?;
        content.parse::<Option<Token![=]>>()?;
        match key.to_string().as_str() {
            "name" => options.name = Some(content.parse::<LitStr>()?.value()),
            "enum" => options.enumeration = Some(content.parse()?),
            "requires" => options.requires = Some(content.parse()?),
            flag if FLAGS.contains(&flag) => options.flags.push(key),
            _ => {
                let expected = format!("expected name, enum, requires or {FLAGS:?}");
                return Err(Error::new(key.span(), expected));
            }
        }
        content.parse::<Option<Token![,]>>()?;
    }
    Ok((number, options))
}
