//! Extracts commands and their output from a Markdown page.

/// An `sh` block, with the `text` block that follows it.
pub(crate) struct Block {
    pub(crate) line: usize,
    pub(crate) commands: Vec<String>,
    pub(crate) output: Vec<String>,
}

pub(crate) struct Page {
    pub(crate) blocks: Vec<Block>,
    /// Code spans in running text that start with `skep` or `cargo`.
    pub(crate) mentions: Vec<String>,
}

impl Page {
    /// Skips diagrams and rejects any other kind of fenced block, so that none escapes the test.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut page = Self { blocks: Vec::new(), mentions: Vec::new() };
        let mut lines = (1..).zip(text.lines());
        let mut follows_commands = false;
        while let Some((number, line)) = lines.next() {
            let Some(language) = line.trim_start().strip_prefix("```") else {
                let spans = line.split('`').skip(1).step_by(2);
                let is_command = |it: &&str| it.starts_with("skep ") || it.starts_with("cargo ");
                page.mentions.extend(spans.filter(is_command).map(str::to_owned));
                follows_commands &= line.is_empty();
                continue;
            };
            let body = lines.by_ref().map(|(_, line)| line).take_while(|it| it.trim() != "```");
            match (language, page.blocks.last_mut()) {
                ("sh", _) => {
                    let commands = commands(body);
                    page.blocks.push(Block { line: number, commands, output: Vec::new() });
                }
                ("text", Some(block)) if follows_commands => {
                    block.output = body.map(str::to_owned).collect();
                }
                ("mermaid", _) => body.for_each(drop),
                _ => return Err(format!("line {number}: expected an sh block or its output")),
            }
            follows_commands = language == "sh";
        }
        Ok(page)
    }

    pub(crate) fn commands(&self) -> impl Iterator<Item = &str> {
        self.blocks.iter().flat_map(|block| &block.commands).map(String::as_str)
    }
}

/// One command a line, without its comment. A here-document is one command.
fn commands<'a>(mut lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut commands = Vec::new();
    while let Some(line) = lines.next() {
        let line = line.split_once("  # ").map_or(line, |(command, _)| command).trim();
        if line.ends_with("<<'EOF'") {
            let document: Vec<&str> = lines.by_ref().take_while(|line| *line != "EOF").collect();
            commands.push(format!("{line}\n{}\nEOF", document.join("\n")));
        } else if !line.is_empty() {
            commands.push(line.to_owned());
        }
    }
    commands
}

#[test]
fn finds_commands_output_and_mentions() {
    let text = "See `skep help` and `x`.\n```sh\nskep a   # why\n\ncat > f <<'EOF'\n  b  # c\nEOF\n```\n\n```text\nout\n```\n";
    let page = Page::parse(text).expect("well-formed");
    assert_eq!(page.commands().collect::<Vec<_>>(), ["skep a", "cat > f <<'EOF'\n  b  # c\nEOF"]);
    assert_eq!(page.blocks[0].output, ["out"]);
    assert_eq!(page.mentions, ["skep help"]);
}

#[test]
fn rejects_blocks_that_would_go_untested() {
    assert!(Page::parse("```bash\nskep a\n```").is_err());
    assert!(Page::parse("```sh\nskep a\n```\nProse.\n```text\nskep b\n```").is_err());
}
