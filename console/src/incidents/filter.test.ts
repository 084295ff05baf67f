import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ERROR_TYPES } from "./filter.ts";

it("offers the server's error types", () => {
  const path = "../../../crates/pure/protocol/src/value/incident.rs";
  const source = readFileSync(new URL(path, import.meta.url), "utf8");
  const variants = /enum ErrorType.*?\}/s.exec(source)?.[0].match(/\w+(?= = \d)/g);
  const names = variants?.map((name) => name.replace(/(?<=.)[A-Z]/g, "_$&").toUpperCase());
  expect(ERROR_TYPES).toEqual(names?.sort());
});
