/** bpmn-js with the Camunda 8 properties panel. */
import panelStyles from "@bpmn-io/properties-panel/dist/assets/properties-panel.css?inline";
import fontStyles from "bpmn-js/dist/assets/bpmn-font/css/bpmn.css?inline";
import bpmnStyles from "bpmn-js/dist/assets/bpmn-js.css?inline";
import diagramStyles from "bpmn-js/dist/assets/diagram-js.css?inline";
import BpmnModeler from "bpmn-js/lib/Modeler";
import {
  BpmnPropertiesPanelModule,
  BpmnPropertiesProviderModule,
  ZeebePropertiesProviderModule,
} from "bpmn-js-properties-panel";
import behaviors from "camunda-bpmn-js-behaviors/lib/camunda-cloud";
import zeebe from "zeebe-bpmn-moddle/resources/zeebe.json";
import { withDiagram } from "./bpmn-layout.ts";
import { CopyExtensionsModule } from "./copy-extensions.ts";
import { frame, markDiagram, onResize, revealInDiagram } from "./diagram-services.ts";
import { addTemplates, templateModules, templateStyles } from "./element-templates.ts";
import type { Modeler, Options } from "./modeler.ts";
import { PanelSelectionModule } from "./panel-selection.ts";
import { type Package, RoundTrip } from "./round-trip.ts";

export const styles = diagramStyles + bpmnStyles + fontStyles + panelStyles + templateStyles;

export async function open({ canvas, panel, text, onChange }: Options): Promise<Modeler> {
  const trip = new RoundTrip(text, zeebe);
  const { xml, notShown } = await withDiagram(trip.input);
  const modeler = new BpmnModeler({
    container: canvas,
    debounceInput: false,
    propertiesPanel: { parent: panel, feelPopupContainer: panel },
    moddleExtensions: { zeebe },
    additionalModules: [
      BpmnPropertiesPanelModule,
      BpmnPropertiesProviderModule,
      ZeebePropertiesProviderModule,
      behaviors,
      ...templateModules,
      CopyExtensionsModule,
      PanelSelectionModule,
    ],
  });
  const serialize = async () => trip.output((await modeler.saveXML({ format: true })).xml ?? "");
  try {
    addTemplates(modeler);
    await modeler.importXML(xml);
    const packages = modeler.get<{ getPackages(): Package[] }>("moddle").getPackages();
    const losses = trip.losses(await serialize(), packages);
    frame(modeler);
    modeler.on("commandStack.changed", onChange);
    const stop = onResize(canvas, () => modeler.get<{ resized(): void }>("canvas").resized());
    return {
      losses,
      notShown,
      serialize,
      mark: (findings) => markDiagram(modeler, findings),
      reveal: (ids) => revealInDiagram(modeler, ids),
      commands: () => modeler.get("commandStack"),
      destroy: () => {
        stop();
        modeler.destroy();
      },
    };
  } catch (error) {
    modeler.destroy();
    throw error;
  }
}
