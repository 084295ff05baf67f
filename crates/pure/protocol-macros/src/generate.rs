//! The code that `records!` and `messages!` expand to.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::Ident;

use crate::parse::{Body, Field, Item, Member, Variant};

/// The attributes of a struct that the macro consumes.
const MARKERS: [&str; 4] = ["no_export", "fast_encode", "overwrite", "heap_bytes"];

pub(crate) fn item(item: &Item) -> TokenStream {
    match &item.body {
        Body::Struct(members) => record(item, members),
        Body::Enum { repr, variants } => enumeration(item, repr, variants),
    }
}

/// An enumeration, or a struct with only its prost codec.
pub(crate) fn message(item: &Item) -> TokenStream {
    let Item { attributes, visibility, ident, body } = item;
    let error = |text| syn::Error::new(ident.span(), text).into_compile_error();
    let members = match body {
        Body::Struct(members) => members,
        Body::Enum { repr, variants } => return enumeration(item, repr, variants),
    };
    let mut declarations = Vec::new();
    for member in members {
        match member {
            Member::Stored(it) if it.flags.is_empty() && it.requires.is_none() => {
                declarations.push(declaration(it))
            }
            _ => return error("expected stored fields with no option but `enum`"),
        }
    }
    quote! {
        #[derive(Clone, PartialEq, prost::Message)]
        #(#attributes)*
        #visibility struct #ident { #(#declarations,)* }
    }
}

fn enumeration(item: &Item, repr: &Ident, variants: &[Variant]) -> TokenStream {
    let Item { attributes, visibility, ident, .. } = item;
    let declarations = variants
        .iter()
        .map(|Variant { attributes, ident, number, .. }| quote!(#(#attributes)* #ident = #number));
    let idents: Vec<_> = variants.iter().map(|it| &it.ident).collect();
    let names: Vec<_> = variants.iter().map(|it| &it.name).collect();
    let numbers = variants.iter().map(|it| &it.number);
    let derive = (repr == "i32").then(|| quote!(prost::Enumeration));
    let from_number = (repr == "u8").then(|| {
        quote! {
            /// The variant with this number.
            #[must_use]
            pub fn from_number(number: u8) -> Option<Self> {
                match number { #(#numbers => Some(Self::#idents),)* _ => None }
            }
        }
    });
    quote! {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, #derive)]
        #[repr(#repr)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        #(#attributes)*
        #visibility enum #ident { #(#declarations,)* }

        impl #ident {
            /// The names of all variants, in the order of declaration.
            pub const NAMES: &[&str] = &[#(#names),*];

            /// The name that clients and exporters see.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { #(Self::#idents => #names,)* }
            }

            #from_number
        }
    }
}

fn record(item: &Item, members: &[Member]) -> TokenStream {
    let Item { attributes, visibility, ident, .. } = item;
    let [no_export, is_fast, overwrites, has_heap_bytes] =
        MARKERS.map(|marker| attributes.iter().any(|it| it.path().is_ident(marker)));
    let attributes = attributes.iter().filter(|it| !MARKERS.iter().any(|m| it.path().is_ident(m)));
    let stored = members.iter().filter_map(|member| match member {
        Member::Stored(field) => Some(&**field),
        Member::Computed(..) => None,
    });
    // Protobuf is written, and `Overwrite` expects it, in the order of the tags.
    let mut fields: Vec<_> = stored.collect();
    fields.sort_by_key(|field| field.tag.base10_parse::<u32>().ok());
    let declarations = fields.iter().map(|field| declaration(field));
    let exports = (!no_export).then(|| exports(ident, members));
    let encoder = match is_fast {
        true => fast_encode(ident, &fields),
        false => quote!(impl crate::protobuf::Nested for #ident {}),
    };
    let decoder = overwrites.then(|| overwrite(ident, &fields));
    let buffers = fields.iter().any(|it| it.has("pooled")).then(|| buffers(ident, &fields));
    let heap_bytes = has_heap_bytes.then(|| heap_bytes(ident, &fields));
    let (counted, requested) = (counted_bytes(&fields), requested_feature(&fields));
    quote! {
        #[derive(Clone, PartialEq, Eq, prost::Message)]
        #(#attributes)*
        #visibility struct #ident { #(#declarations,)* }

        impl crate::derived::Derived for #ident { #counted #requested }

        #exports #encoder #decoder #buffers #heap_bytes
    }
}

/// The identifiers in a field's type, outermost first: `["Option", "Box", "PathRecord"]`.
fn type_names(field: &Field) -> Vec<String> {
    let text = field.ty.to_token_stream().to_string();
    text.split(['<', '>', ' ']).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

/// A field with its prost attribute.
fn declaration(field: &Field) -> TokenStream {
    let Field { attributes, visibility, ident, ty, tag, enumeration, .. } = field;
    let names = type_names(field);
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    let scalar = match (enumeration.as_ref().map(Ident::to_string), names.last()) {
        (Some(name), _) => Some(quote!(enumeration = #name)),
        (_, Some(&"String")) => Some(quote!(string)),
        (_, Some(&"Bytes")) => Some(quote!(bytes = "bytes")),
        (_, Some(&"bool")) => Some(quote!(bool)),
        (_, Some(&"i32")) => Some(quote!(int32)),
        (_, Some(&"i64")) => Some(quote!(int64)),
        (_, Some(&("u32" | "PartitionId"))) => Some(quote!(uint32)),
        (_, Some(&("u64" | "Key"))) => Some(quote!(uint64)),
        _ => None,
    };
    let label = match names[..] {
        ["Vec", ..] => quote!(repeated,),
        ["Option", "Box", ..] => quote!(optional, boxed,),
        ["Option", ..] => quote!(optional,),
        _ if scalar.is_none() => quote!(required,),
        _ => quote!(),
    };
    let (kind, tag) = (scalar.unwrap_or_else(|| quote!(message)), tag.to_string());
    quote!(#(#attributes)* #[prost(#kind, #label tag = #tag)] #visibility #ident: #ty)
}

fn exports(ident: &Ident, members: &[Member]) -> TokenStream {
    let (mut exported, mut internal) = (Vec::new(), Vec::new());
    for member in members {
        match member {
            Member::Computed(name, value) => exported.push(quote!(see(#name, #value);)),
            Member::Stored(field) if field.has("hidden") => {}
            Member::Stored(field) => {
                let (name, value) = (&field.name, export_value(field));
                let list = if field.has("internal") { &mut internal } else { &mut exported };
                list.push(quote!(see(#name, #value);));
            }
        }
    }
    quote! {
        #[allow(unused_variables, reason = "either list may be empty")]
        impl crate::fields::Fields for #ident {
            fn visit<'a>(&'a self, see: &mut crate::fields::See<'a, '_>) { #(#exported)* }
            fn visit_own<'a>(&'a self, see: &mut crate::fields::See<'a, '_>) { #(#internal)* }
        }
    }
}

fn export_value(field: &Field) -> TokenStream {
    let Field { ident, enumeration, .. } = field;
    if let Some(enumeration) = enumeration {
        let name =
            quote!(#enumeration::try_from(self.#ident).map_or("UNKNOWN", #enumeration::name));
        quote!(crate::fields::Field::Text(#name))
    } else if field.has("document") {
        quote!(crate::fields::Field::Document(&self.#ident))
    } else if field.has("value") {
        quote!(crate::fields::Field::Value(&self.#ident))
    } else if field.has("tenant") {
        quote!(crate::fields::Field::Text(crate::tenant_or_default(&self.#ident)))
    } else if field.has("root") {
        quote!(crate::fields::root(self.#ident, self.process_instance_key))
    } else if type_names(field) == ["u64"] {
        // `Key` is an alias of `u64`, so `AsField` cannot tell them apart.
        quote!(crate::fields::Field::Number(self.#ident))
    } else {
        quote!(crate::fields::AsField::as_field(&self.#ident))
    }
}

fn fast_encode(ident: &Ident, fields: &[&Field]) -> TokenStream {
    let (idents, tags): (Vec<_>, Vec<_>) = fields.iter().map(|it| (&it.ident, &it.tag)).unzip();
    quote! {
        impl crate::protobuf::FastEncode for #ident {
            fn put_tags<const FIRST: u32, const LAST: u32>(&self, out: &mut Vec<u8>) {
                #(if const { FIRST <= #tags && #tags <= LAST } {
                    crate::protobuf::PutField::put_field(&self.#idents, #tags, out);
                })*
            }
        }
    }
}

fn overwrite(ident: &Ident, fields: &[&Field]) -> TokenStream {
    let steps = fields.iter().map(|field @ Field { ident, tag, .. }| {
        if field.has("no_overwrite") {
            quote!(reader.bytes(#tag)?; self.#ident = Default::default();)
        } else {
            quote!(crate::protobuf::ReadField::read_field(&mut self.#ident, #tag, &mut reader)?;)
        }
    });
    quote! {
        impl crate::protobuf::Overwrite for #ident {
            fn overwrite(&mut self, mut reader: crate::protobuf::Reader<'_>) -> Option<()> {
                #(#steps)*
                reader.end()
            }
        }
    }
}

fn buffers(ident: &Ident, fields: &[&Field]) -> TokenStream {
    let pooled: Vec<_> = fields.iter().filter(|it| it.has("pooled")).map(|it| &it.ident).collect();
    let count = pooled.len();
    let copies = fields.iter().map(|field @ Field { ident, .. }| {
        match type_names(field).first().map(String::as_str) {
            _ if field.has("pooled") => quote!(#ident: refill(#ident, &self.#ident)),
            // These are mostly empty, and `clone` is a call even then.
            Some("String" | "Vec") => quote! {
                #ident: if self.#ident.is_empty() { Default::default() } else { self.#ident[..].to_owned() }
            },
            _ => quote!(#ident: Clone::clone(&self.#ident)),
        }
    });
    quote! {
        impl #ident {
            /// The strings whose buffers are worth recycling, in the order of their tags.
            #[inline]
            pub fn buffers(&mut self) -> [&mut String; #count] {
                [#(&mut self.#pooled),*]
            }

            /// A clone. `refill` copies each string of [`Self::buffers`] into the buffer at the same index.
            #[inline(always)]
            #[must_use]
            pub fn clone_into_buffers(
                &self,
                [#(#pooled),*]: [String; #count],
                refill: impl Fn(String, &str) -> String,
            ) -> Self {
                Self { #(#copies,)* }
            }
        }
    }
}

fn content_bytes(Field { ident, .. }: &Field) -> TokenStream {
    quote!(crate::derived::ContentBytes::content_bytes(&self.#ident))
}

fn counted_bytes(fields: &[&Field]) -> Option<TokenStream> {
    let counted = fields.iter().filter(|it| it.has("counted"));
    let sizes: Vec<_> = counted.map(|it| content_bytes(it)).collect();
    (!sizes.is_empty()).then(|| quote!(#[inline] fn counted_bytes(&self) -> usize { #(#sizes)+* }))
}

fn heap_bytes(ident: &Ident, fields: &[&Field]) -> TokenStream {
    let sizes = fields.iter().filter_map(|field @ Field { ident, .. }| {
        let content = content_bytes(field);
        match type_names(field).first()?.as_str() {
            "String" | "Bytes" | "Option" => Some(content),
            "Vec" => Some(quote!(#content + size_of_val(self.#ident.as_slice()))),
            _ => None,
        }
    });
    quote! {
        impl #ident {
            /// Estimated bytes on the heap.
            #[inline]
            #[must_use]
            pub fn heap_bytes(&self) -> usize { #(#sizes)+* }
        }
    }
}

fn requested_feature(fields: &[&Field]) -> Option<TokenStream> {
    let gates = fields.iter().filter_map(|Field { ident, ty, requires, .. }| {
        let feature = requires.as_ref()?;
        Some(quote!((self.#ident != <#ty>::default()).then_some(crate::Feature::#feature)))
    });
    let gates: Vec<_> = gates.collect();
    (!gates.is_empty()).then(|| {
        quote! {
            fn requested_feature(&self) -> Option<crate::Feature> {
                [#(#gates),*].into_iter().flatten().max_by_key(|feature| feature.level)
            }
        }
    })
}
