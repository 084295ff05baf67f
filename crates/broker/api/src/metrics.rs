//! Histogram buckets of the broker's metrics, for the metrics exporter.

/// Bounds of the histograms here that do not measure time, with their names.
pub const BUCKETS: &[(&str, &[f64])] = &[
    ("skep_round_commands", &[1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0]),
    (
        "skep_append_bytes",
        &[
            256.0,
            1_024.0,
            4_096.0,
            16_384.0,
            65_536.0,
            262_144.0,
            1_048_576.0,
            4_194_304.0,
            16_777_216.0,
        ],
    ),
];
