/** The harness notices every kind of page error. */
import { expect, it } from "vitest";
import { checkPageErrors } from "./page-errors.ts";
import { session } from "./session.ts";

const at = session("errors-");

it("reports exceptions, unhandled rejections, logged errors and missing files", async () => {
  const me = await at("/nowhere");
  await me.page.evaluate(async () => {
    await fetch("/v2/process-instances/2251799813685249");
    await fetch("/console/assets/missing.js");
    console.error("logged");
    setTimeout(() => {
      throw new Error("thrown");
    });
    // biome-ignore lint/nursery/noFloatingPromises: the test needs an unhandled rejection
    Promise.reject(new Error("rejected"));
  });
  const expected = ["missing.js", "logged", "thrown", "rejected"];
  await expect
    .poll(() => expected.filter((it) => me.complaints.join().includes(it)), { timeout: 20_000 })
    .toEqual(expected);
  // The 404 of the API is not among them.
  expect(me.complaints).toHaveLength(expected.length);
  expect(checkPageErrors).toThrow("rejected");
  await me.page.evaluate(() => console.error("just before closing"));
  await expect(me.leave()).rejects.toThrow("just before closing");
});
