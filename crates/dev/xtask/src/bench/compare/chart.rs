//! The ratios of a comparison as a bar chart in SVG.

use super::results::{Results, Row, Spread};

const WIDTH: f64 = 760.0;

/// The area of the bars.
const LEFT: f64 = 170.0;
const RIGHT: f64 = WIDTH - 50.0;
const TOP: f64 = 56.0;

const BAR_HEIGHT: f64 = 13.0;
const ROW_HEIGHT: f64 = 38.0;

type Ratio = fn(&Row) -> Option<Spread>;

/// The legend, the colour and the values of each series.
const SERIES: [(&str, &str, Ratio); 2] = [
    ("instances per CPU second", "#1f6f54", Row::cpu_ratio),
    ("throughput", "#9cc5b4", Row::throughput_ratio),
];

/// A bar for each median, with a line from the minimum to the maximum. Rows that failed are left out.
pub(super) fn svg(results: &Results) -> String {
    let rows: Vec<&Row> = results.rows.iter().filter(|row| row.cpu_ratio().is_some()).collect();
    let spreads = rows.iter().flat_map(|row| SERIES.map(|(_, _, ratio)| ratio(row))).flatten();
    let end = spreads.map(|it| it.max).fold(1.0, f64::max).ceil();
    let x = |ratio: f64| (LEFT + (RIGHT - LEFT) * ratio / end).round();
    let bottom = TOP + ROW_HEIGHT * rows.len() as f64;
    let mut parts = vec![
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {}" font-family="sans-serif" font-size="12">"#,
            bottom + 24.0
        ),
        rectangle(0.0, 0.0, WIDTH, bottom + 24.0, "#fff"),
        text(LEFT, 18.0, "start", &format!("Skep relative to {}; higher is better", results.other)),
    ];
    for tick in (0..=end as u32).filter(|it| *it == 1 || it % (end as u32).div_ceil(10) == 0) {
        let (at, colour) = (x(tick.into()), if tick == 1 { "#c0392b" } else { "#e5e0d8" });
        parts.push(rectangle(at, TOP - 6.0, 1.0, bottom - TOP + 6.0, colour));
        parts.push(text(at, bottom + 16.0, "middle", &format!("{tick}×")));
    }
    for (series, (legend, colour, ratio)) in (0..).zip(SERIES) {
        let left = LEFT + 200.0 * f64::from(series);
        parts.push(rectangle(left, 28.0, 10.0, 10.0, colour));
        parts.push(text(left + 16.0, 37.0, "start", legend));
        for (index, row) in (0..).zip(&rows) {
            let Some(Spread { min, median, max }) = ratio(row) else { continue };
            let top = TOP + ROW_HEIGHT * f64::from(index) + BAR_HEIGHT * f64::from(series);
            if series == 0 {
                parts.push(text(LEFT - 8.0, top + 17.0, "end", row.workload));
            }
            parts.push(rectangle(LEFT, top, x(median) - LEFT, BAR_HEIGHT - 1.0, colour));
            parts.push(rectangle(x(min), top + 5.5, x(max) - x(min), 1.0, "#222"));
            parts.push(text(x(max) + 6.0, top + 10.0, "start", &format!("{median:.1}")));
        }
    }
    parts.join("\n") + "\n</svg>\n"
}

fn rectangle(x: f64, y: f64, width: f64, height: f64, colour: &str) -> String {
    format!(r#"<rect x="{x}" y="{y}" width="{width}" height="{height}" fill="{colour}"/>"#)
}

/// `content` is a constant, a number or a commit hash, and needs no escaping.
fn text(x: f64, y: f64, anchor: &str, content: &str) -> String {
    format!(r#"<text x="{x}" y="{y}" text-anchor="{anchor}">{content}</text>"#)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bar_is_as_long_as_its_median() {
        let svg = super::svg(&super::super::results::tests::example());
        // The axis ends at 3, and is 540 long.
        assert!(svg.contains(r#"<rect x="170" y="56" width="450" height="12""#), "{svg}");
        assert!(svg.contains(">small<") && !svg.contains(">large<"), "{svg}");
    }
}
