/** Somebody in front of the browser, who counts the steps that a job takes. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { SERVER } from "./server.ts";

/** What a browser says when nobody is there to be told; its own words about files that a test takes away. */
const EXPECTED = /net::ERR_|Failed to load resource/;

/** How long somebody looks for something before it counts as missing. */
const WAIT_MS = 20_000;

export class Person {
  steps = 0;
  readonly complaints: string[] = [];

  private constructor(readonly page: Page) {
    page.on("console", (message) => {
      if (message.type() === "error" && !EXPECTED.test(message.text())) {
        this.complaints.push(message.text());
      }
    });
    page.on("pageerror", (error) => this.complaints.push(error.message));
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

  /** Waits until nothing loads any more. */
  async settled(): Promise<void> {
    await this.page.locator("main > *").first().waitFor();
    await this.page.waitForFunction(
      () => document.querySelector("main [role=status]")?.textContent !== "Loading…",
    );
  }

  /** Faults for people who cannot see, or use no mouse; each with its place. */
  async barriers(): Promise<string[]> {
    await this.page.evaluate(axe.source);
    const found = await this.page.evaluate(async () => {
      const page = window as unknown as { axe: typeof import("axe-core") };
      const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
      return page.axe.run(document, { runOnly: { type: "tag", values: tags } });
    });
    return found.violations.flatMap(({ id, nodes }) =>
      nodes.map((node) => `${id}: ${node.target.join(" ")}: ${node.failureSummary ?? ""}`),
    );
  }

  /** Closes the page. Fails if it threw or logged an error. */
  async leave(): Promise<void> {
    await this.page.context().close();
    if (this.complaints.length > 0) throw new Error(`page errors: ${this.complaints.join("\n")}`);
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

function browserPath(): string {
  const name = process.env.SKEP_BROWSER ?? "chromium";
  if (name.includes("/")) return name;
  const folder = (process.env.PATH ?? "").split(":").find((it) => existsSync(join(it, name)));
  if (folder === undefined) throw new Error(`${name} is not on the PATH`);
  return join(folder, name);
}
