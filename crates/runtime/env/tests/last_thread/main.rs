//! Process states on Linux. This test has no harness, so other systems need an empty `main`.

std::cfg_select! {
    all(target_os = "linux", not(feature = "portable")) => {
        mod linux;
        use linux::main;
    }
    _ => {
        fn main() {}
    }
}
