import { expect, it } from "vitest";
import { documentsIn, REFERENCE_MARKER } from "./reference.ts";

const REFERENCE = { [REFERENCE_MARKER]: "camunda", documentId: "d", contentHash: "h" };

it("builds the path from the encoded id, hash and store alone", () => {
  const odd = { documentId: "a/b?c#%2e", contentHash: "h&x", storeId: "s#", endpoint: "/other" };
  expect(documentsIn({ ...REFERENCE, ...odd }).documents[0]?.path).toBe(
    "/v2/documents/a%2Fb%3Fc%23%252e?contentHash=h%26x&storeId=s%23",
  );
});

it.each([
  ...["", ".", "..", "../users", "a\\..", "\ud800", 7].map((documentId) => ({ documentId })),
  { contentHash: null },
  { [REFERENCE_MARKER]: "external", url: "/other" },
])("does not open a reference with %j", (change) => {
  expect(documentsIn([{ ...REFERENCE, ...change }])).toEqual({ documents: [], others: 1 });
});

it("names a document whatever its metadata", () => {
  const all = [null, { fileName: {} }, { fileName: "a\u202efdp.exe" }];
  const { documents } = documentsIn(all.map((metadata) => ({ ...REFERENCE, metadata })));
  expect(documents.map((it) => it.name)).toEqual(["d", "d", "a_fdp.exe"]);
});
