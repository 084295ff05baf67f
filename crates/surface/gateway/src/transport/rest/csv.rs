//! Middleware that exports a search as CSV (RFC 4180) if the client accepts `text/csv`.
//!
//! The export has all matches. It fetches them page by page, as fast as the client reads. After a
//! failure the response body is aborted, so the client sees that it is incomplete. That includes a
//! caller who loses a right meanwhile: the remaining pages would silently lack rows.

use std::borrow::Cow;
use std::io;
use std::sync::LazyLock;

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use csv::{IntoInnerError, Terminator, WriterBuilder};
use futures::{StreamExt, stream};
use http::request::Parts;
use http::{HeaderValue, Method, StatusCode, header};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::csv_variables::VariableColumns;
use crate::error::Result;
use crate::limits::{REQUEST_BYTES_MAX, SEARCH_WINDOW_MAX};
use crate::service::{Call, Gateway, Operation, Protocol, Scope};
use crate::transport::http::route::{LinkedSearch, Route};
use crate::transport::http::{Problem, parse, problem, too_large};

/// Makes Excel read the file as UTF-8.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Exports a search as CSV if the request asks for it.
pub(super) async fn export(
    State(gateway): State<Gateway>,
    request: Request,
    next: Next,
) -> Response {
    let path = request.uri().path().to_owned();
    if request.extensions().get::<LinkedSearch>().is_some_and(|link| !is_search_path(&link.0)) {
        return problem::write(problem::not_found().await.into_response(), &path);
    }
    let is_search = request.method() == Method::POST && path.ends_with("/search");
    if !is_search || !accepts_csv(&request) {
        return next.run(request).await;
    }
    // If this fails, so does the first page, whose error is the response.
    let scope = Call::new(&gateway, Protocol::Rest, request.extensions())
        .authorize(Operation::ExportCsv)
        .ok();
    match Download::begin(request, next, scope).await {
        Ok(Ok(download)) => download.respond(&path),
        Ok(Err(refused)) => refused,
        Err(problem) => problem::write(problem.into_response(), &path),
    }
}

/// Whether a path is that of a search of the REST API, with decimal keys as its parameters.
fn is_search_path(path: &str) -> bool {
    static SEARCHES: LazyLock<Vec<&str>> =
        LazyLock::new(|| super::routes().iter().filter_map(Route::search_path).collect());
    let matches = |(declared, given): (&str, &str)| {
        if declared.starts_with('{') {
            !given.is_empty() && given.bytes().all(|it| it.is_ascii_digit())
        } else {
            declared == given
        }
    };
    SEARCHES.iter().any(|declared| {
        declared.split('/').count() == path.split('/').count()
            && declared.split('/').zip(path.split('/')).all(matches)
    })
}

fn accepts_csv(request: &Request) -> bool {
    let accepted = request.headers().get(header::ACCEPT).and_then(|it| it.to_str().ok());
    let mut ranges = accepted.unwrap_or_default().split(',');
    ranges.any(|range| range.split(';').next().is_some_and(|it| it.trim() == "text/csv"))
}

/// An export in progress.
struct Download {
    head: Parts,
    next: Next,
    /// The caller's rights when the export began.
    scope: Option<Scope>,
    request: Value,
    rows_left: usize,
    /// The fields of the first row, which all rows share, and the variables.
    columns: Vec<String>,
    variables: VariableColumns,
    page: Page,
}

/// A search response.
#[derive(Deserialize)]
struct Page {
    items: Vec<Map<String, Value>>,
    page: PageInfo,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PageInfo {
    end_cursor: Option<String>,
}

impl Download {
    /// Fetches the first page. An error response is passed on unchanged.
    async fn begin(
        request: Request,
        next: Next,
        scope: Option<Scope>,
    ) -> Result<Result<Self, Response>, Problem> {
        let (mut head, body) = request.into_parts();
        let variables = VariableColumns::of_request(&mut head).await?;
        let bytes = to_bytes(body, REQUEST_BYTES_MAX).await.map_err(|_| too_large())?;
        head.headers.insert(header::ACCEPT, HeaderValue::from_static("application/json"));
        head.headers.remove(header::CONTENT_LENGTH);
        let mut request = json!({});
        if bytes.is_empty() {
            let json = HeaderValue::from_static("application/json");
            head.headers.insert(header::CONTENT_TYPE, json);
        } else {
            request = parse(&bytes)?;
        }
        if !request["page"]["before"].is_null() {
            return Err(Problem::bad_request(
                "Expected page.from or page.after: a CSV export only pages forward",
            ));
        }
        let asked = request["page"]["limit"].as_u64().and_then(|it| usize::try_from(it).ok());
        let rows_left = asked.unwrap_or(usize::MAX);
        let page = Page { items: Vec::new(), page: PageInfo { end_cursor: None } };
        let mut download =
            Self { head, next, scope, request, rows_left, columns: Vec::new(), variables, page };
        if let Err(refused) = download.fetch_page().await {
            return Ok(Err(refused));
        }
        if let Some(first) = download.page.items.first() {
            // Only some rows have warnings, and the columns must not depend on the first.
            let fields = first.keys().filter(|it| *it != "warnings").cloned();
            download.columns = fields.chain(download.variables.headers()).collect();
        }
        Ok(Ok(download))
    }

    /// Fetches the next page.
    async fn fetch_page(&mut self) -> Result<(), Response> {
        let limit = &self.request["page"]["limit"];
        if limit.is_null() || limit.is_u64() {
            let from = self.request["page"]["from"].as_u64().map_or(0, |from| from as usize);
            let room = SEARCH_WINDOW_MAX.saturating_sub(from).max(1);
            let limit = self.rows_left.min(self.variables.page_rows()).min(room);
            if let Some(request) = self.request.as_object_mut() {
                let page = request.entry("page").or_insert_with(|| json!({}));
                if let Some(page) = page.as_object_mut() {
                    page.insert("limit".to_owned(), json!(limit));
                }
            }
        }
        let body = Body::from(self.request.to_string());
        let response = self.next.clone().run(Request::from_parts(self.head.clone(), body)).await;
        if response.status() != StatusCode::OK {
            return Err(response);
        }
        let broken = |error: &dyn std::fmt::Display| {
            let reason = format!("invalid search response: {error}");
            Problem::new(StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", reason).into_response()
        };
        let bytes = to_bytes(response.into_body(), usize::MAX).await.map_err(|it| broken(&it))?;
        self.page = serde_json::from_slice(&bytes).map_err(|error| broken(&error))?;
        let Some(scope) = &self.scope else { return Ok(()) };
        let loaded = self.variables.load(scope, &self.page.items).await;
        loaded.map_err(|it| problem::write(Problem::from(it).into_response(), self.head.uri.path()))
    }

    fn respond(self, path: &str) -> Response {
        let name = path.trim_end_matches("/search").rsplit('/').next().unwrap_or("list");
        let disposition = format!("attachment; filename=\"{name}.csv\"");
        // Without rows the header is an empty line; the crate would write one empty field.
        let columns = if self.columns.is_empty() {
            Ok(b"\r\n".to_vec())
        } else {
            encode([self.columns.iter().map(Cow::from)])
        };
        let begin = columns.map(|columns| [BYTE_ORDER_MARK.as_bytes(), &columns].concat());
        let rows = stream::unfold(self, async |mut download| {
            let rows = download.rows().await?;
            Some((rows, download))
        });
        let begin = stream::once(std::future::ready(begin));
        let body = Body::from_stream(begin.chain(rows));
        let mut response = body.into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
        if let Ok(disposition) = disposition.try_into() {
            headers.insert(header::CONTENT_DISPOSITION, disposition);
        }
        response
    }

    /// The next rows; none at the end.
    async fn rows(&mut self) -> Option<io::Result<Vec<u8>>> {
        if self.page.items.is_empty() {
            let after = self.page.page.end_cursor.take().filter(|_| self.rows_left > 0)?;
            self.request["page"] = json!({"after": after});
            if let Err(refused) = self.fetch_page().await {
                let status = refused.status();
                tracing::warn!(%status, "CSV export aborted: fetching the next page failed");
                return Some(Err(io::Error::other("fetching the next page failed")));
            }
        }
        let items = match self.take_rows().await {
            Ok(items) => items,
            Err(error) => {
                tracing::warn!(
                    reason = error.message,
                    "CSV export aborted: reading a variable failed"
                );
                return Some(Err(io::Error::other("reading a variable failed")));
            }
        };
        if self.scope.as_ref().is_some_and(Scope::is_revoked) {
            tracing::warn!("CSV export aborted: the caller has lost a right");
            return Some(Err(io::Error::other("the caller has lost a right")));
        }
        self.rows_left = self.rows_left.saturating_sub(items.len());
        let rows = items.iter().map(|item| {
            self.columns.iter().map(|column| item.get(column).map_or(Cow::from(""), text))
        });
        (!items.is_empty()).then(|| encode(rows))
    }

    /// The rows of the page with their variables, up to the first that has a long one.
    async fn take_rows(&mut self) -> Result<Vec<Map<String, Value>>> {
        let mut count = self.page.items.len();
        if let Some(scope) = &self.scope {
            for (index, row) in self.page.items.iter_mut().enumerate() {
                if self.variables.fill(scope, row).await? {
                    count = index + 1;
                    break;
                }
            }
        }
        Ok(self.page.items.drain(..count).collect())
    }
}

/// Encodes rows as CSV. Quoting is the `csv` crate's job.
fn encode<'a>(
    rows: impl IntoIterator<Item = impl Iterator<Item = Cow<'a, str>>>,
) -> io::Result<Vec<u8>> {
    let mut writer = WriterBuilder::new().terminator(Terminator::CRLF).from_writer(Vec::new());
    for row in rows {
        for cell in row {
            writer.write_field(escape_formula(cell).as_bytes())?;
        }
        writer.write_record(None::<&[u8]>)?;
    }
    writer.into_inner().map_err(IntoInnerError::into_error)
}

fn text(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Null => Cow::from(""),
        Value::String(text) => Cow::from(text),
        Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => {
            Cow::from(value.to_string())
        }
    }
}

/// Prevents CSV injection: a spreadsheet would evaluate a cell that starts like a formula.
fn escape_formula(text: Cow<'_, str>) -> Cow<'_, str> {
    let is_formula = match text.chars().next() {
        Some('=' | '+' | '@' | '\t' | '\r') => true,
        Some('-') => serde_json::from_str::<serde_json::Number>(&text).is_err(),
        _ => false,
    };
    if is_formula { format!("'{text}").into() } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_stay_texts() {
        let cells = [
            "plain",
            "a,b",
            "say \"hi\"",
            "two\nlines",
            "=cmd|' /C calc'!A0",
            "+1",
            "-1.5e3",
            "-2+3",
            "@SUM(A1)",
            "\tx",
            "\r=1",
            "",
            "שלום",
        ];
        assert_eq!(
            String::from_utf8(encode([cells.into_iter().map(Cow::from)]).unwrap()).unwrap(),
            "plain,\"a,b\",\"say \"\"hi\"\"\",\"two\nlines\",'=cmd|' /C calc'!A0,'+1,-1.5e3,'-2+3,'@SUM(A1),'\tx,\
             \"'\r=1\",,שלום\r\n"
        );
    }
}
