/** Locates the files that `cargo xtask dist` adds to the package. */
import { readdirSync } from "node:fs";
import { join } from "node:path";

const NATIVE = join(__dirname, "..", "native");

export const SUPERVISOR = join(NATIVE, "supervise.sh");

export function binary(): string {
  const platform = `${process.platform}-${process.arch}`;
  const packaged = readdirSync(NATIVE).filter((name) => !name.endsWith(".sh"));
  if (!packaged.includes(platform)) {
    throw new Error(
      `This Skep package has no binary for ${platform}, only for ${packaged.join(", ")}. ` +
        "Use the package for this platform, the container image, or WSL on Windows.",
    );
  }
  return join(NATIVE, platform, "skep");
}
