/** Somebody in front of the browser, who counts the steps that a job takes. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import axe from "axe-core";
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Page,
  type Request,
} from "playwright-core";
import { closePageErrors, watchPageErrors } from "./page-errors.ts";
import { SERVER } from "./server.ts";
import { until } from "./until.ts";

/** How long somebody looks for something before it counts as missing. */
const WAIT_MS = 20_000;

/** The stream of changes stays open for as long as its page. */
const STREAM = "/console/api/changes";

export class Person {
  steps = 0;
  readonly complaints: string[];
  private readonly requests = new Set<Request>();

  private constructor(readonly page: Page) {
    this.complaints = watchPageErrors(page.context());
    page.on("request", (it) => {
      // Requests of a document that is gone never finish.
      if (it.isNavigationRequest()) this.requests.clear();
      if (!it.url().includes(STREAM)) this.requests.add(it);
    });
    page.on("requestfinished", (it) => this.requests.delete(it));
    page.on("requestfailed", (it) => this.requests.delete(it));
  }

  static async at(
    browser: Browser,
    path: string,
    options: BrowserContextOptions = {},
  ): Promise<Person> {
    const context = await browser.newContext({ baseURL: SERVER, ...options });
    context.setDefaultTimeout(WAIT_MS);
    const person = new Person(await context.newPage());
    await person.page.goto(`/console${path}`);
    return person;
  }

  /** Presses a button or a link: a step. */
  async press(name: string | RegExp): Promise<void> {
    this.steps += 1;
    const exact = typeof name === "string";
    const wanted = this.page
      .getByRole("button", { name, exact })
      .or(this.page.getByRole("link", { name, exact }));
    await wanted.first().click();
  }

  /** Fills a field: a step. */
  async type(label: string | RegExp, text: string): Promise<void> {
    this.steps += 1;
    await this.page.getByLabel(label).first().fill(text);
  }

  async key(name: string): Promise<void> {
    this.steps += 1;
    await this.page.keyboard.press(name);
  }

  async sees(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor();
  }

  /** Waits until the page shows no loading indicator and has no request in flight. */
  async settled(): Promise<void> {
    await this.page.locator("main > *").first().waitFor();
    const loading = this.page.getByText("Loading…", { exact: true }).filter({ visible: true });
    const isIdle = async () => {
      if (this.requests.size > 0) return false;
      // A response leads to further requests only after it has been rendered.
      await this.page.evaluate(async () => {
        await new Promise(requestAnimationFrame);
        await new Promise(requestAnimationFrame);
      });
      return (await loading.count()) === 0 && this.requests.size === 0;
    };
    await until(`${this.page.url()} has loaded`, isIdle, WAIT_MS);
  }

  /** Faults for people who cannot see, or use no mouse; each with its place. */
  async barriers(): Promise<string[]> {
    if (!(await this.page.evaluate(() => "axe" in window))) await this.page.evaluate(axe.source);
    const found = await this.page.evaluate(async () => {
      const page = window as unknown as { axe: typeof import("axe-core") };
      const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
      // Describing the nodes that pass takes most of the time on a long list.
      const options = { runOnly: tags, resultTypes: ["violations" as const] };
      return (await page.axe.run(document, options)).violations;
    });
    return found.flatMap(({ id, nodes }) =>
      nodes.map((node) => `${id}: ${node.target.join(" ")}: ${node.failureSummary ?? ""}`),
    );
  }

  /** Closes the page. Fails if it threw or logged an error. */
  async leave(): Promise<void> {
    // A round trip delivers the errors that are still on their way. It fails if the page is closed.
    await this.page.evaluate("0").catch(() => undefined);
    await this.page.context().close();
    closePageErrors(this.complaints);
  }
}

export const browse = (): Promise<Browser> =>
  chromium.launch({
    executablePath: browserPath(),
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--no-first-run",
    ],
  });

/** The headless shell comes first: it builds no browser window, which halves the CPU time of opening a page. */
const BROWSERS = ["chromium-headless-shell", "chromium"];

function browserPath(): string {
  const chosen = process.env.SKEP_BROWSER;
  if (chosen?.includes("/")) return chosen;
  const names = chosen ? [chosen] : BROWSERS;
  const folders = (process.env.PATH ?? "").split(":");
  const path = names.flatMap((name) => folders.map((it) => join(it, name))).find(existsSync);
  if (path === undefined) throw new Error(`${names.join(" or ")} is not on the PATH`);
  return path;
}
