/** dmn-js with the Camunda 8 properties panel. */
import panelStyles from "@bpmn-io/properties-panel/dist/assets/properties-panel.css?inline";
import diagramStyles from "bpmn-js/dist/assets/diagram-js.css?inline";
import fontStyles from "dmn-js/dist/assets/dmn-font/css/dmn.css?inline";
import DmnModeler from "dmn-js/lib/Modeler";
import {
  DmnPropertiesPanelModule,
  DmnPropertiesProviderModule,
  ZeebePropertiesProviderModule,
} from "dmn-js-properties-panel";
import dataTypes from "dmn-js-shared/lib/features/data-types";
import zeebe from "zeebe-dmn-moddle/resources/zeebe.json";
import {
  frame,
  type Injector,
  markDiagram,
  onResize,
  revealInDiagram,
} from "./diagram-services.ts";
import { withGraph } from "./dmn-layout.ts";
import type { Finding, Modeler, Options } from "./modeler.ts";
import { PanelSelectionModule } from "./panel-selection.ts";
import { type Package, RoundTrip } from "./round-trip.ts";

const viewStyles = import.meta.glob<string>("../../node_modules/dmn-js/dist/assets/dmn-js-*.css", {
  query: "?inline",
  import: "default",
  eager: true,
});

export const styles = diagramStyles + Object.values(viewStyles).join("") + fontStyles + panelStyles;

const DMN_1_3 = "https://www.omg.org/spec/DMN/20191111/MODEL/";

/** The requirements graph (`drd`), or the logic of one of its elements. */
interface View {
  id: string;
  type: string;
}

interface Viewer extends Injector {
  on(event: string, listener: () => void): void;
}

interface Manager {
  importXML(xml: string): Promise<unknown>;
  saveXML(options: object): Promise<{ xml: string }>;
  getDefinitions(): { $model: { getPackages(): Package[] } };
  getViews(): View[];
  getActiveView(): View | undefined;
  getActiveViewer(): Viewer;
  open(view: View): Promise<unknown>;
  on(event: string, listener: (event: { viewer: Viewer }) => void): void;
  destroy(): void;
}

export async function open({ canvas, panel, text, onChange }: Options): Promise<Modeler> {
  const trip = new RoundTrip(text, zeebe);
  if (!text.includes(DMN_1_3)) throw new Error("It supports only DMN 1.3.");
  const { xml, notShown } = await withGraph(trip.input);
  const manager: Manager = new DmnModeler({
    container: canvas,
    common: { debounceInput: false },
    moddleExtensions: { zeebe },
    drd: {
      propertiesPanel: { parent: panel },
      additionalModules: [
        DmnPropertiesPanelModule,
        DmnPropertiesProviderModule,
        ZeebePropertiesProviderModule,
        PanelSelectionModule,
        // The panel replaces this service with an older one, on which dmn-js cannot start.
        { dataTypes: dataTypes.dataTypes },
      ],
    },
  });
  const graph = () =>
    manager.getActiveView()?.type === "drd" ? manager.getActiveViewer() : undefined;
  const cellStyles = canvas.appendChild(document.createElement("style"));
  let findings: readonly Finding[] = [];
  const mark = () => {
    const diagram = graph();
    if (diagram) markDiagram(diagram, findings);
    cellStyles.textContent = findings.map(cellRule).join("\n");
  };
  const resized = () => graph()?.get<{ resized(): void }>("canvas").resized();
  const stop = onResize(canvas, resized);
  const destroy = () => {
    stop();
    cellStyles.remove();
    manager.destroy();
  };
  manager.on("viewer.created", ({ viewer }) => viewer.on("elements.changed", onChange));
  manager.on("import.render.complete", () => {
    resized();
    const diagram = graph();
    if (diagram) frame(diagram);
    mark();
  });
  const serialize = async () => trip.output((await manager.saveXML({ format: true })).xml);
  try {
    await manager.importXML(xml);
    return {
      losses: trip.losses(await serialize(), manager.getDefinitions().$model.getPackages()),
      notShown,
      serialize,
      mark: (it) => {
        findings = it;
        mark();
      },
      reveal: async (ids) => {
        const views = manager.getViews();
        const view = views.find((it) => it.type !== "drd" && ids.includes(it.id)) ?? views[0];
        if (view && view.id !== manager.getActiveView()?.id) await manager.open(view);
        const diagram = graph();
        if (diagram) revealInDiagram(diagram, ids);
      },
      commands: () => manager.getActiveViewer().get("commandStack"),
      destroy,
    };
  } catch (error) {
    destroy();
    throw error;
  }
}

/** Marks the cell, rule or column of a decision table. */
function cellRule({ ids: [id], severity }: Finding): string {
  if (id === undefined) return "";
  const cells = ["element", "row", "col"].map((it) => `[data-${it}-id=${CSS.escape(id)}]`);
  return `.modeler :is(td, th):is(${cells.join()}) { box-shadow: inset 0 0 0 2px var(--finding-${severity}) }`;
}
