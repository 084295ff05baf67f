//! Loading and reloading certificate files.

use std::os::unix::fs::symlink;
use std::sync::Arc;

use super::*;
use crate::reload::Expiry;
use crate::{ServerTls, ServerTlsSettings, pem};

#[test]
fn files_are_read_as_people_save_them() {
    let folder = Folder::generated();
    let chain = folder.read("server.crt") + &folder.read("api-ca.crt");
    let key = folder.read("server.key");
    let variants: [fn(&str) -> Vec<u8>; 6] = [
        |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("Bag Attributes\n  {}", text.replace('\n', " \n  ")).into(),
        |text| text.replace("-----\n-----", "----------").trim_end().into(),
        |text| text.replace("-----BEGIN", "\u{feff}-----BEGIN").into(),
        |text| text.replace(" CERTIFICATE", " TRUSTED CERTIFICATE").into(),
    ];
    for variant in variants {
        folder.write("saved.crt", variant(&chain));
        folder.write("saved.key", variant(&key));
        assert_eq!(folder.pair("saved").load().unwrap().chain.len(), 2);
    }
    folder.write("both.pem", key + &chain);
    let both = KeyPairFiles { certificate: folder.path("both.pem"), key: folder.path("both.pem") };
    assert_eq!(both.load().unwrap().chain.len(), 2);
}

#[test]
fn a_broken_pair_names_the_file_and_what_was_expected() {
    let folder = Folder::generated();
    let (certificate, key) = (folder.read("server.crt"), folder.read("server.key"));
    let (ca, other_key) = (folder.read("api-ca.crt"), folder.read("node-a.key"));
    for (certificate, key, expected) in [
        (&*certificate, &*other_key, "bad.key does not match the first certificate in"),
        (&(ca.clone() + &certificate), &key, "put CA certificates after it"),
        (&key, &key, "bad.crt has no certificate: expected a line BEGIN CERTIFICATE, but it has"),
        (&certificate, &certificate, "bad.key has no private key"),
        ("", &key, "bad.crt has no certificate"),
        (&certificate[..200], &key, "bad.crt is truncated"),
        (&(certificate.clone() + &ca[..200]), &key, "bad.crt is truncated"),
        (&(certificate.clone() + &ca[..7]), &key, "bad.crt is truncated"),
        (&certificate, &key[..100], "bad.key is truncated"),
        (&certificate.replacen("MII", "AAA", 1), &key, "is not valid X.509"),
        (&certificate, &key.replacen("MIG", "M!G", 1), "bad.key is not valid PEM"),
    ] {
        folder.write("bad.crt", certificate);
        folder.write("bad.key", key);
        assert_error(folder.pair("bad").load(), expected);
    }
    assert_error(folder.pair("missing").load(), "missing.crt: No such file");
    assert_error(pem::certificates(folder.0.path()), "not a regular file");
}

#[test]
fn other_formats_get_the_command_that_converts_them() {
    if !has_openssl() {
        return;
    }
    let folder = Folder::generated();
    for (command, expected) in [
        ("pkey -in server.key -aes256 -passout pass:secret", "decrypt it with: openssl pkey"),
        ("ec -in server.key -aes256 -passout pass:secret", "decrypt it with: openssl pkey"),
        ("pkey -in server.key -outform der", "openssl pkey -inform der"),
        ("pkcs12 -export -in server.crt -inkey server.key -passout pass:secret", "openssl pkcs12"),
    ] {
        folder.openssl(&format!("{command} -out other"));
        assert_error(pem::private_key(&folder.path("other")), expected);
    }
    folder.openssl("x509 -in server.crt -outform der -out other");
    assert_error(pem::certificates(&folder.path("other")), "openssl x509 -inform der");

    folder.openssl("ec -in server.key -out sec1.key");
    folder.openssl("x509 -in server.crt -trustout -addtrust serverAuth -out sec1.crt");
    folder.pair("sec1").load().unwrap();
}

#[test]
fn an_expired_certificate_is_an_error() {
    let folder = Folder::empty();
    let key = rcgen::KeyPair::generate().unwrap();
    let mut parameters = rcgen::CertificateParams::default();
    parameters.not_after = rcgen::date_time_ymd(2020, 1, 1);
    folder.write("old.crt", parameters.self_signed(&key).unwrap().pem());
    folder.write("old.key", key.serialize_pem());
    assert_error(folder.pair("old").load(), "old.crt expired at 2020-01-01");
}

#[test]
fn the_expiry_warning_starts_after_the_usual_renewal() {
    const DAY: i64 = 24 * 60 * 60;
    let mut chain = Folder::generated().pair("server").load().unwrap().chain;
    for (lifetime, quiet, warned) in [(365, 334, 336), (90, 61, 68), (4, 2, 5)] {
        (chain[0].not_before, chain[0].not_after) = (0, lifetime * DAY);
        let expiry = Expiry::of("certificate", "a.crt".as_ref(), &chain).unwrap();
        assert!(!expiry.is_near(quiet * DAY) && expiry.is_near(warned * DAY), "{lifetime}");
    }
}

#[test]
fn a_swapped_symlink_is_reloaded_and_a_broken_pair_is_not() {
    let (mount, old, new) = (Folder::empty(), Folder::generated(), Folder::generated());
    symlink(old.0.path(), mount.path("..data")).unwrap();
    for name in ["server.crt", "server.key"] {
        symlink(format!("..data/{name}"), mount.path(name)).unwrap();
    }
    let settings = ServerTlsSettings { key_pair: mount.pair("server"), client_auth: None };
    let tls = ServerTls::load("rest", &settings).unwrap();
    let reloads = || {
        let before = tls.config.current();
        tls.config.check();
        !Arc::ptr_eq(&before, &tls.config.current())
    };
    assert!(!reloads());

    symlink(new.0.path(), mount.path("..next")).unwrap();
    fs::rename(mount.path("..next"), mount.path("..data")).unwrap();
    assert_eq!([reloads(), reloads(), reloads()], [false, true, false]);

    new.write("server.crt", old.read("server.crt"));
    assert_eq!([reloads(), reloads(), reloads()], [false; 3]);
    new.write("server.key", old.read("server.key"));
    assert_eq!([reloads(), reloads()], [false, true]);
}
