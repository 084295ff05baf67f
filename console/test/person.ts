/** Somebody in front of the browser, who counts the steps that a job takes. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import axe from "axe-core";
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Locator,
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

const MODAL = "dialog[not(contains(@class, 'drawer'))]";

/** Excludes what a modal dialog makes inert. The page behind it often has controls with the same names. */
const REACHABLE = `xpath=self::*[not(//${MODAL}) or ancestor::${MODAL}[not(following::${MODAL})]]`;

/** Buttons and regions have labels too. */
const FIELD = "xpath=self::*[self::input or self::textarea or @contenteditable]";

export class Person {
  steps = 0;
  readonly complaints: string[];
  private readonly requests = new Set<Request>();
  /** The request for a document that has not committed yet. */
  private navigation: Request | undefined;

  private constructor(readonly page: Page) {
    this.complaints = watchPageErrors(page.context());
    page.on("request", (it) => this.requests.add(it));
    page.on("response", (it) => it.url().includes(STREAM) && this.requests.delete(it.request()));
    page.on("requestfinished", (it) => this.requests.delete(it));
    page.on("requestfailed", (it) => this.requests.delete(it));
    // Requests of a document that is gone never finish, and it sends them until the next one commits.
    page.on("request", (it) => {
      if (it.isNavigationRequest() && it.frame() === page.mainFrame()) this.navigation = it;
    });
    page.on("framenavigated", (frame) => {
      if (frame !== page.mainFrame() || frame.url() !== this.navigation?.url()) return;
      this.navigation = undefined;
      this.requests.clear();
    });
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

  /** Presses a button or a link, also in a menu: a step. */
  async press(name: string | RegExp): Promise<void> {
    this.steps += 1;
    const exact = typeof name === "string";
    const wanted = this.page
      .getByRole("button", { name, exact })
      .or(this.page.getByRole("link", { name, exact }));
    const menu = this.page
      .locator(".choices:not([open])")
      .filter({ has: this.page.locator(":is(a, button)").getByText(name, { exact }) });
    await wanted.or(menu).locator(REACHABLE).first().waitFor();
    if ((await wanted.locator(REACHABLE).count()) === 0) await menu.locator("summary").click();
    await wanted.locator(REACHABLE).first().click();
  }

  /** Fills a field: a step. */
  async type(label: string | RegExp, text: string): Promise<void> {
    this.steps += 1;
    await this.fill(this.page.getByLabel(label).locator(FIELD).locator(REACHABLE).first(), text);
  }

  /** The effects of a new field may still set its value or move the focus. */
  private async fill(field: Locator, text: string): Promise<void> {
    await field.waitFor();
    await this.rendered();
    await field.fill(text);
  }

  /** Presses a key: a step. Effects install the shortcuts and move the focus, so it waits for them. */
  async key(name: string): Promise<void> {
    this.steps += 1;
    await this.rendered();
    await this.page.keyboard.press(name);
  }

  async sees(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).filter({ visible: true }).first().waitFor();
  }

  /** Submits the login page or dialog, without waiting for the result. */
  async submitLogin(username: string, password: string): Promise<void> {
    const form = this.page.locator(".login");
    await this.fill(form.getByLabel("Username", { exact: true }), username);
    await form.getByLabel("Password", { exact: true }).fill(password);
    await this.page.keyboard.press("Enter");
  }

  async logIn(username: string, password: string): Promise<void> {
    await this.submitLogin(username, password);
    await this.page.locator(".login").waitFor({ state: "detached" });
  }

  /** As after an expired session: without a logout, the drafts stay in the browser. */
  async switchUser(username: string, password: string): Promise<void> {
    await this.page.context().clearCookies();
    await this.page.reload();
    await this.logIn(username, password);
  }

  /** Waits for the page load too: until then, the old page may show its login dialog. */
  async logOut(): Promise<void> {
    await this.press("Log out");
    const confirmation = this.page.getByRole("button", { name: "Remove drafts and log out" });
    await confirmation.or(this.page.getByText("Log in to Skep")).first().waitFor();
    if (await confirmation.isVisible()) await confirmation.click();
    await this.sees("Log in to Skep");
  }

  /** Waits for the pending effects, and for those of the render that they cause. Needs a running clock. */
  async rendered(): Promise<void> {
    await this.page.evaluate(async () => {
      // Preact runs effects in a task that it queues from the next animation frame.
      const afterPaint = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
      await afterPaint();
      await afterPaint();
    });
  }

  /** Waits until the page shows no loading indicator and has no request in flight, and its change stream is open. */
  async settled(): Promise<void> {
    await this.page.locator("main > *").first().waitFor();
    const loading = this.page.getByText("Loading…", { exact: true }).filter({ visible: true });
    const isIdle = async () => {
      if (this.requests.size > 0) return false;
      // A response leads to further requests only after it has been rendered.
      await this.rendered();
      return (await loading.count()) === 0 && this.requests.size === 0;
    };
    await until(`${this.page.url()} has loaded`, isIdle, WAIT_MS);
  }

  /** Faults for people who cannot see, or use no mouse; each with its place. Waits until the page has loaded. */
  async barriers(): Promise<string[]> {
    await this.settled();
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

/** Keeps the page from following its open task until the user's next click. */
export async function holdState({ page }: Person): Promise<void> {
  const isClicked = await page.evaluateHandle(() => ({
    done: new Promise((resolve) => addEventListener("click", resolve, { capture: true })),
  }));
  const held = Promise.withResolvers<void>();
  await page.route(/\/user-tasks\/\d+$/, async (route) => {
    held.resolve();
    // The page may have closed, or aborted the request.
    await isClicked.evaluate((it) => it.done.then(() => 0)).catch(() => undefined);
    await route.continue().catch(() => undefined);
  });
  // No earlier poll is in flight once the next has started.
  await held.promise;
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
