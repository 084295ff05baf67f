/** Runs before every test file: a page error fails its test, even if the test never closes the page. */
import { afterAll, afterEach } from "vitest";
import { checkPageErrors } from "./page-errors.ts";

afterEach(checkPageErrors);
afterAll(checkPageErrors);
