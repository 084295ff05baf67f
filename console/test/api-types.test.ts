/** `src/api/schema.ts` is generated from the server's OpenAPI document. `npm run types` updates it. */
import { compile, type JSONSchema } from "json-schema-to-typescript";
import { expect, test } from "vitest";
import { api } from "./server.ts";

/** The schemas of search requests. The console builds its filters untyped. */
const REQUEST = /(Filter|Condition|Request)$/;

test("the generated API types are current", async () => {
  const { components } = await api<{ components: { schemas: Record<string, JSONSchema> } }>(
    "/openapi.json",
    undefined,
    "GET",
  );
  const names = Object.keys(components.schemas).filter((name) => !REQUEST.test(name));
  const anyOf = names.map((name) => ({ $ref: `#/components/schemas/${name}` }));
  const schemas = Object.fromEntries(
    names.map((title) => [title, { ...components.schemas[title], title }]),
  );
  const types = await compile({ anyOf, components: { schemas } }, "AnySchema", {
    additionalProperties: false,
    bannerComment: "/** Generated from `GET /openapi.json` by `npm run types`. Do not edit. */",
    style: { printWidth: 100 },
  });
  await expect(types).toMatchFileSnapshot("../src/api/schema.ts");
});
