use super::*;

fn content(source: impl Into<Vec<u8>>) -> Content {
    parse(source.into().into()).1
}

fn names(content: &Content) -> Vec<&str> {
    content.files.iter().map(|it| &*it.name).collect()
}

const MIXED: &str = "Content-Type: multipart/mixed; boundary=b\r\n\r\n";

#[test]
fn headers_are_unfolded_and_decoded() {
    let source =
        b"from: \"A, B\" <a@b.test>\r\nSubject: =?iso-8859-1?q?Gr=FC=DFe?=\r\n aus K\xf6ln\r\n\
        in-reply-to: <1@b.test>\r\nDate: Tue, 1 Jan 2030 01:00:00 +0100\r\n\r\n";
    let (head, content) = parse(Bytes::from_static(source));
    assert_eq!(head.get("subject"), Some("Grüße aus Köln"));
    assert_eq!(head.fields[2], ("In-Reply-To".to_owned(), "<1@b.test>".to_owned()));
    assert_eq!((head.from.as_deref(), head.sent), (Some("a@b.test"), Some(1_893_456_000)));
    assert!(content.files.is_empty());
}

#[test]
fn bodies_are_decoded_and_attachments_keep_their_bytes() {
    let content = content(
        [
            MIXED,
            "preamble\r\n--b\r\nContent-Type: multipart/alternative; boundary=\"bb\"\r\n\r\n",
            "--bb\r\nContent-Type: text/plain; charset=KOI8-R\r\n",
            "Content-Transfer-Encoding: Quoted-Printable\r\n\r\n=E4=\r\n=C1\r\n",
            "--bb \r\nContent-Type: text/html\r\n\r\n<p>ü</p>\r\n--bb--\r\n",
            "--b\r\nContent-Type: text/csv; charset=latin1\r\nContent-Transfer-Encoding: base64\r\n",
            "Content-Disposition: attachment; filename*=utf-8''%C3%A4.csv\r\n\r\n/A\r\no\r\n",
            "--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: inner\r\n\r\nx\r\n--b--\r\n",
        ]
        .concat(),
    );
    assert_eq!([content.plain.concat(), content.html.concat()], ["Да", "<p>ü</p>"]);
    assert_eq!(names(&content), ["ä.csv", "attachment.eml"]);
    assert_eq!(content.files[0].media_type, "text/csv; charset=latin1");
    assert_eq!(content.files[0].content, b"\xfc\n"[..]);
    assert_eq!(content.files[1].content, "Subject: inner\r\n\r\nx");
}

#[test]
fn the_name_of_an_attachment_is_no_path() {
    let part = "--b\r\nContent-Disposition: attachment; filename*=utf-8''..%2F..%5Ca.txt\r\n\r\nx\r\n--b--\r\n";
    assert_eq!(names(&content([MIXED, part].concat())), [".._.._a.txt"]);
}

#[test]
fn a_damaged_mail_has_what_can_be_read_and_its_source() {
    let truncated = format!("{MIXED}--b\r\n\r\ncut");
    for (source, plain) in [
        (&b"no headers at all"[..], ""),
        (b"Subject: a\r\n\r\nK\xf6ln", "Köln"),
        (b"Content-Type: text/plain; charset=utf-8\r\n\r\n\xc3\xbc\xff", "ü\u{fffd}"),
        (b"Content-Transfer-Encoding: base64\r\n\r\naG?k=", "hi"),
        (b"Content-Transfer-Encoding: x-uuencode\r\n\r\nbegin", "begin"),
        (b"Content-Type: multipart/mixed\r\n\r\nno parts", ""),
        (
            b"Content-Transfer-Encoding: quoted-printable\r\n\r\n=C3=BC 1=\r\n2 ?list=news",
            "ü 12 ?list=news",
        ),
        (truncated.as_bytes(), "cut"),
    ] {
        let content = content(source);
        assert_eq!((content.plain.concat(), names(&content)), (plain.to_owned(), vec![ORIGINAL]));
        assert_eq!(content.files[0].content, source);
    }
}

#[test]
fn parts_depth_and_headers_are_limited() {
    let many = content(format!("{MIXED}{}--b--", "--b\r\n\r\nx\r\n".repeat(10_000)));
    assert_eq!((many.plain.len(), names(&many)), (MAIL_PARTS_MAX - 1, vec![ORIGINAL]));
    let level = |at| format!("Content-Type: multipart/mixed; boundary=b{at}\r\n\r\n--b{at}\r\n");
    assert_eq!(names(&content((0..2_000).map(level).collect::<String>())), [ORIGINAL]);
    assert_eq!(names(&content("A: b\r\n".repeat(MAIL_HEAD_BYTES_MAX / 4))), [ORIGINAL]);
    let forwarded = content("Content-Type: message/rfc822\r\n\r\n".repeat(10_000));
    assert_eq!(names(&forwarded), ["attachment.eml"]);
}

#[test]
fn the_parts_of_a_forwarded_mail_do_not_count() {
    let inner = format!("{MIXED}{}--b--", "--b\r\n\r\nx\r\n".repeat(2 * MAIL_PARTS_MAX));
    let content = content(format!(
        "Content-Type: multipart/mixed; boundary=a\r\n\r\n--a\r\nContent-Type: message/rfc822\r\n\r\n{inner}\r\n\
         --a\r\n\r\nlast\r\n--a--"
    ));
    assert_eq!(
        (content.plain.concat(), names(&content)),
        ("last".to_owned(), vec!["attachment.eml"])
    );
    assert_eq!(content.files[0].content, inner);
}

#[test]
fn every_prefix_of_a_mail_can_be_parsed() {
    let source =
        format!("From: =?utf-8?b?w7w=?= <a@b>\r\n{MIXED}--b\r\nA: ü\r\n\r\nx\r\n--b--\r\n");
    for end in 0..source.len() {
        assert!(content(&source.as_bytes()[..end]).files.len() <= 1, "{end}");
    }
}
