/** `npm run pictures`: renders each model of examples/modeling to an SVG file in docs/images/modeling. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type Viewer from "bpmn-js/lib/Viewer";
import { browse } from "../person.ts";
import { ROOT } from "../server-process.ts";

const MODELS = join(ROOT, "examples/modeling");
const PICTURES = join(ROOT, "docs/images/modeling");
const VIEWER = join(ROOT, "console/node_modules/bpmn-js/dist/bpmn-viewer.production.min.js");
const MARGIN_PX = 14;

/** Runs in the browser. */
async function render(xml: string): Promise<string> {
  const { BpmnJS } = window as unknown as { BpmnJS: typeof Viewer };
  const viewer = new BpmnJS({ container: document.body });
  const { warnings } = await viewer.importXML(xml);
  if (warnings.length > 0) throw new Error(JSON.stringify(warnings));
  const { svg } = await viewer.saveSVG();
  viewer.destroy();
  return svg;
}

/** Puts the drawing on a white card, which keeps it legible on a dark page. */
function framed(svg: string): string {
  const [, box = "", drawing = ""] = /<svg[^>]*viewBox="([^"]*)"[^>]*>(.*)<\/svg>/s.exec(svg) ?? [];
  const [x, y, width, height] = box
    .split(" ")
    .map((it, at) => Math.round(Number(it)) + (at < 2 ? -MARGIN_PX : 2 * MARGIN_PX));
  const size = `width="${width}" height="${height}"`;
  // The viewer's marker ids are random, and would change the file in every run.
  const ids = [...drawing.matchAll(/<marker id="([^"]*)"/g)].map(([, id = ""]) => id);
  const content = ids
    .reduce((text, id, at) => text.replaceAll(id, `marker-${at}`), drawing)
    .replace(/<(rect|path|polyline)[^>]* class="djs-(hit|outline)[^>]*\/>/g, "")
    .replace(/ (class|data-[\w-]+)="[^"]*"/g, "");
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} viewBox="${x} ${y} ${width} ${height}"><rect x="${x}" y="${y}" ${size} rx="8" fill="#fff"/>${content}</svg>\n`;
}

const browser = await browse();
try {
  const page = await browser.newPage();
  await page.addScriptTag({ path: VIEWER });
  for (const file of readdirSync(MODELS).filter((it) => it.endsWith(".bpmn"))) {
    const svg = await page.evaluate(render, readFileSync(join(MODELS, file), "utf8"));
    writeFileSync(join(PICTURES, `${basename(file, ".bpmn")}.svg`), framed(svg));
  }
} finally {
  await browser.close();
}
