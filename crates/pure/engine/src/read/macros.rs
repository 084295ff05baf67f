//! The macro behind the list of queries in `mod.rs`.

/// Declares each query once: its protobuf type, name, request and tag, and then its result with its tag.
///
/// - `permissions`: see `StateQuery::permissions`. The reader enforces them, with `Lookup::rights`.
/// - `start` makes a reader from the request: a value with `advance(&mut self, &mut Lookup) -> Option<result>`.
/// - `is_known` rejects a request with fields of a later release.
macro_rules! queries {
    ($(
        $(#[$doc:meta])*
        $kind:ident $name:ident($request:ty) = $tag:tt -> $result:ident $(($output:ty) = $result_tag:tt)? {
            permissions: $permissions:expr,
            start: $start:expr,
            $(is_known: $is_known:expr,)?
        }
    )*) => {
        /// A query of a partition's state.
        #[derive(Clone, PartialEq, prost::Oneof)]
        pub enum StateQuery {
            $($(#[$doc])* #[prost($kind, tag = $tag)] $name($request),)*
        }

        /// The result of the [`StateQuery`] with the same name.
        #[derive(Clone, PartialEq, prost::Oneof)]
        #[allow(missing_docs, reason = "the queries describe them")]
        pub enum StateResult {
            $($(#[prost(message, tag = $result_tag)] $result($output),)?)*
        }

        /// A query that returns only what its caller may read.
        #[derive(Clone, PartialEq, Message)]
        pub struct Restricted {
            /// A query that has [`StateQuery::permissions`]; any other is forbidden.
            #[prost(oneof = "StateQuery", tags($($tag),*))]
            pub question: Option<StateQuery>,
            /// The caller's rights.
            #[prost(message, required, tag = "100")]
            pub rights: Rights,
        }

        #[derive(Clone, PartialEq, Message)]
        struct QueryEnvelope {
            #[prost(oneof = "StateQuery", tags($($tag),*))]
            query: Option<StateQuery>,
        }

        #[derive(Clone, PartialEq, Message)]
        struct ResultEnvelope {
            #[prost(oneof = "StateResult", tags($($($result_tag,)?)*))]
            result: Option<StateResult>,
        }

        impl StateQuery {
            /// The permissions that affect its result, first the one that a denial names. `None` if only Skep itself
            /// may send it.
            #[must_use]
            pub fn permissions(&self) -> Option<&'static [Permission]> {
                match self {
                    $(Self::$name(_) => $permissions,)*
                }
            }

            fn is_known(&self) -> bool {
                match self {
                    $($(Self::$name(request) => $is_known(request),)?)*
                    _ => true,
                }
            }

            fn start(self) -> Reader {
                match self {
                    $(Self::$name(request) => {
                        let mut reader = $start(request);
                        Box::new(move |lookup| reader.advance(lookup).map(StateResult::$result))
                    })*
                }
            }
        }
    };
}

pub(super) use queries;
