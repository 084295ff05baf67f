/** `npm run screenshots`: starts a server with the demo's data, and photographs the console. */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Browser, BrowserContextOptions } from "playwright-core";
import { open, topLevelPaths } from "../navigation.ts";
import { browse, Person } from "../person.ts";
import { RestClient } from "../rest-client.ts";
import { ROOT, ServerProcess } from "../server-process.ts";
import { runDemo } from "./demo.ts";
import { type Shot, shots } from "./shots.ts";

const USAGE = `Usage: npm run screenshots -- [--binary FILE] [--all DIR]

Regenerates the console's images in docs/images.

  --binary FILE  a skep binary with the console; default: SKEP_BINARY, or else a new debug build
  --all DIR      write every page to DIR instead: wide and narrow, light and dark`;

const WIDTHS = { wide: { width: 1280, height: 800 }, narrow: { width: 390, height: 844 } };

/** Opens the console at the demo's time, in a fixed time zone and language. */
type Visit = (options?: BrowserContextOptions) => Promise<Person>;

async function take(me: Person, shot: Shot, file: string, isWholePage: boolean): Promise<void> {
  await open(me, shot.path);
  await shot.steps?.(me);
  await me.settled();
  // A dialog covers only the viewport.
  const fullPage = isWholePage && (await me.page.getByRole("dialog").count()) === 0;
  // The clock is pinned only to make the images repeatable, so the manual omits its banner.
  const style = isWholePage ? "" : ".clock { display: none }";
  const image = await me.page.screenshot({ path: file, fullPage, style, animations: "disabled" });
  console.log(`${file}: ${Math.round(image.length / 1024)} KB`);
}

async function takeForDocs(visit: Visit, listed: readonly Shot[]): Promise<void> {
  const me = await visit({ viewport: WIDTHS.wide });
  for (const shot of listed.filter((it) => it.inDocs)) {
    await take(me, shot, join(ROOT, "docs/images", `${shot.name}.png`), false);
  }
  await me.leave();
}

async function takeAll(visit: Visit, listed: readonly Shot[], folder: string): Promise<void> {
  const scout = await visit();
  const unlisted = (await topLevelPaths(scout))
    .filter((path) => !listed.some((it) => it.path === path))
    .map((path) => ({ name: `page${path.replace(/\W+/g, "-")}`, path }));
  await scout.leave();
  for (const [width, viewport] of Object.entries(WIDTHS)) {
    for (const colorScheme of ["light", "dark"] as const) {
      const me = await visit({ viewport, colorScheme });
      for (const shot of [...listed, ...unlisted]) {
        await take(me, shot, join(folder, `${shot.name}-${width}-${colorScheme}.png`), true);
      }
      await me.leave();
    }
  }
}

async function run(binary: string | undefined, folder: string | undefined): Promise<void> {
  if (binary === undefined && process.env.SKEP_BINARY === undefined) {
    const build = ["build", "--locked", "--workspace", "--bin", "skep"];
    execFileSync("cargo", build, { cwd: ROOT, stdio: "inherit" });
  }
  const server = await ServerProcess.start(["--virtual-time"], { binary });
  let browser: Browser | undefined;
  try {
    if (!(await (await fetch(`${server.url}/console`)).text()).includes('id="app"')) {
      throw new Error("This binary has no console. Build it with SKEP_CONSOLE=required.");
    }
    const demo = await runDemo(new RestClient(server.url));
    const opened = await browse();
    browser = opened;
    const visit: Visit = async (options) => {
      const fixed = { baseURL: server.url, timezoneId: "UTC", locale: "en-GB" };
      const me = await Person.at(opened, "/", { ...fixed, ...options });
      await me.page.clock.setFixedTime(demo.now);
      return me;
    };
    await (folder ? takeAll(visit, shots(demo), folder) : takeForDocs(visit, shots(demo)));
  } finally {
    await browser?.close();
    await server.kill();
  }
}

function readArguments() {
  const text = { type: "string" } as const;
  try {
    return parseArgs({ options: { binary: text, all: text, help: { type: "boolean" } } }).values;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

/** npm runs scripts in the package's folder; a path is relative to where it was typed. */
const typed = (path: string | undefined) =>
  path === undefined ? undefined : resolve(process.env.INIT_CWD ?? ".", path);

const { binary, all, help } = readArguments();
if (help) console.log(USAGE);
else await run(typed(binary), typed(all));
