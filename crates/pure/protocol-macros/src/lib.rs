//! [`records!`], which derives a record's codecs, export fields, sizes and feature gate from one declaration (ADR 72).
//!
//! `parse` reads the declarations and `generate` writes the code. That code only lists fields: how a type is encoded or
//! exported is plain Rust, in the modules `protobuf`, `fields` and `derived` of `skep-protocol`.
#![forbid(unsafe_code)]

mod generate;
mod parse;

/// Declares protobuf messages and enumerations, for `skep-protocol`.
///
/// ```text
/// records! {
///     /// Intents of JOB.
///     pub enum JobIntent: u8 { Created = 0, TimedOut = 4 }
///
///     /// Value of JOB.
///     pub struct JobRecord {
///         /// Job type.
///         pub job_type: String = 1 [name = "type"],
///         /// Its kind.
///         pub kind: i32 = 22 [enum = JobKind],
///         "hasType" => Field::Flag(!self.job_type.is_empty()),
///     }
/// }
/// ```
///
/// A struct derives `prost::Message`. A field has its tag after `=`, and its Rust type selects its protobuf type. Exports
/// have the fields in the order of declaration, in lowerCamelCase. `"name" => expression` exports a computed field.
///
/// | option of a field | meaning |
/// |---|---|
/// | `name = "x"` | its name in exports; consecutive names like `group.x` form one object |
/// | `enum = T` | an `i32` that holds a `T`, exported by name |
/// | `document`, `value` | MessagePack: a map of variables, or one value |
/// | `tenant` | exported as `<default>` if it is empty |
/// | `root` | exported as the record's `process_instance_key` if it is 0 |
/// | `internal` | not exported; only the `Debug` output of `Fields` has it |
/// | `hidden` | in neither, usually because a computed field replaces it |
/// | `pooled` | a string that `clone_into_buffers` copies into a recycled buffer |
/// | `no_overwrite` | `Overwrite` skips it and leaves its default value |
/// | `counted` | users control its length, so `Payload::bytes_estimate` counts it |
/// | `requires = F` | a request that sets it needs `Feature::F`, where `F` is a constant or a call such as `v4("name")` |
///
/// | attribute of a struct | meaning |
/// |---|---|
/// | `#[no_export]` | it does not implement `Fields` |
/// | `#[fast_encode]` | it implements `FastEncode`, a single-pass encoder |
/// | `#[overwrite]` | it implements `Overwrite`, a decoder that reuses the buffers of a value |
/// | `#[heap_bytes]` | it has the method `heap_bytes`, which counts all fields |
///
/// An enumeration has `name` and `NAMES`, in SCREAMING_SNAKE_CASE unless a variant has the option `name`. One of `i32`
/// derives `prost::Enumeration`, and one of `u8` has `from_number`.
#[proc_macro]
pub fn records(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let items = syn::parse_macro_input!(input with parse::items);
    items.iter().map(generate::item).collect::<proc_macro2::TokenStream>().into()
}

/// Declares protobuf types that are no records, such as state rows and queries, in the syntax of [`records!`].
///
/// A struct derives only `Clone`, `PartialEq` and `prost::Message`. The only option of a field is `enum`.
#[proc_macro]
pub fn messages(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let items = syn::parse_macro_input!(input with parse::items);
    items.iter().map(generate::message).collect::<proc_macro2::TokenStream>().into()
}
