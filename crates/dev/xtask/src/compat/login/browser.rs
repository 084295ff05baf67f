//! The console's login and a rejected token, with curl and its cookie jar as the browser.

use std::process::Command;

use serde_json::{Value, json};

use super::{Node, Setup, TOKEN_LIFETIME};
use crate::compat::workers::{self, expect};
use crate::keycloak::{AUDIENCE, GROUP, SECRET, STRANGER, USER};
use crate::shell::{self, Outcome};

/// Needs a login, but no permission.
const ME: &str = "/v2/authentication/me";

/// Runs the checks in order and returns their report.
pub(super) fn verify(setup: &Setup<'_>, node: &Node) -> String {
    let browser = Browser { setup, node };
    let results = [
        ("rejects a token without the audience, and logs why", browser.rejects_audience()),
        ("logs in with the authorization code flow and PKCE", browser.logs_in()),
        ("takes the user's group and its role from the token", browser.has_group()),
        ("keeps the session after its access token has expired", browser.refreshes()),
        ("logs out of Skep and of Keycloak", browser.logs_out()),
    ];
    workers::report(&results, || format!("see {}\n", node.log().display()))
}

struct Browser<'a> {
    setup: &'a Setup<'a>,
    node: &'a Node,
}

/// The response after all redirects.
struct Page {
    status: String,
    url: String,
    body: String,
}

impl Page {
    fn with_status(self, status: &str) -> Result<Self, String> {
        let actual = json!({"status": self.status, "url": self.url, "body": self.body});
        expect(self.status == status, &format!("the status {status}"), &actual).map(|()| self)
    }

    fn json(self) -> Result<Value, String> {
        let page = self.with_status("200")?;
        serde_json::from_str(&page.body).map_err(|error| format!("{}: {error}", page.url))
    }
}

impl Browser<'_> {
    fn rejects_audience(&self) -> Outcome {
        let form =
            format!("grant_type=client_credentials&client_id={STRANGER}&client_secret={SECRET}");
        let response = self.open(&self.setup.keycloak.token_url(), &["--data", &form])?.json()?;
        let token = response["access_token"].as_str().ok_or("Keycloak sent no token")?;
        self.skep(ME, &["--oauth2-bearer", token])?.with_status("401")?;
        let log = workers::poll("a log line that names the expected audience", || {
            let log =
                std::fs::read_to_string(self.node.log()).map_err(|error| error.to_string())?;
            let explains =
                |line: &str| ["WARN", "audience", AUDIENCE].iter().all(|word| line.contains(word));
            Ok(log.lines().any(explains).then_some(log))
        })?;
        expect(!log.contains(token), "no token in the log", &log.into())
    }

    /// Keycloak's client requires PKCE, so the login fails without it.
    fn logs_in(&self) -> Outcome {
        self.skep(ME, &[])?.with_status("401")?;
        let form = format!("username={USER}&password={SECRET}");
        let page = self.open(&self.login_form()?, &["--data", &form])?;
        expect(page.url.ends_with(ME), "a redirect to `next`", &page.url.as_str().into())?;
        let me = page.json()?;
        expect(me["username"] == USER, USER, &me)
    }

    fn has_group(&self) -> Outcome {
        let me = self.skep(ME, &[])?.json()?;
        let is_member = me["groups"] == json!([GROUP]) && me["roles"] == json!(["readonly-admin"]);
        expect(is_member, "the group and its role", &me)
    }

    fn refreshes(&self) -> Outcome {
        // Twice, because the second refresh uses the result of the first.
        for _ in 0..2 {
            std::thread::sleep(TOKEN_LIFETIME * 2);
            self.has_group()?;
        }
        Ok(())
    }

    fn logs_out(&self) -> Outcome {
        let jar = self.node.folder.join("cookies");
        let cookies = std::fs::read_to_string(&jar).map_err(|error| error.to_string())?;
        let origin = format!("Origin: {}", self.node.rest_url());
        let response = self.skep("/logout", &["--data", "", "--header", &origin])?.json()?;
        let page = self.open(response["url"].as_str().ok_or("no logout URL")?, &[])?;
        let is_back = page.url.starts_with(&self.node.rest_url());
        expect(is_back, "a redirect from Keycloak to Skep", &page.url.into())?;
        // Both sessions must have ended on the servers, not only in the browser.
        super::write(&jar, &cookies)?;
        self.skep(ME, &[])?.with_status("401")?;
        self.login_form().map(|_| ())
    }

    /// Starts a login, and returns the URL to which Keycloak's form posts.
    fn login_form(&self) -> Result<String, String> {
        let page = self.skep(&format!("/oauth2/authorization/oidc?next={ME}"), &[])?;
        let action = page.body.split_once("id=\"kc-form-login\"").and_then(|(_, form)| {
            Some(form.split_once("action=\"")?.1.split_once('"')?.0.replace("&amp;", "&"))
        });
        action.ok_or_else(|| format!("no login form at {}: {}", page.url, page.body))
    }

    fn skep(&self, path: &str, options: &[&str]) -> Result<Page, String> {
        self.open(&format!("{}{path}", self.node.rest_url()), options)
    }

    fn open(&self, url: &str, options: &[&str]) -> Result<Page, String> {
        let jar = self.node.folder.join("cookies").to_string_lossy().into_owned();
        let output = shell::output(
            Command::new("curl")
                .args(["--disable", "--silent", "--show-error", "--location", "--noproxy", "*"])
                .args(["--max-time", "120", "--cacert", &self.setup.file("api-ca.crt")])
                .args(["--cookie", &jar, "--cookie-jar", &jar])
                .args(["--write-out", "\n%{http_code} %{url_effective}"])
                .args(options)
                .arg(url),
        )?;
        let page = output.rsplit_once('\n').and_then(|(body, last)| {
            let (status, url) = last.split_once(' ')?;
            Some(Page { status: status.to_owned(), url: url.to_owned(), body: body.to_owned() })
        });
        page.ok_or_else(|| format!("curl printed no status for {url}"))
    }
}
