/** The element templates of the built-in connectors. The crate `skep-connectors` generates the file. */
import chooser from "@bpmn-io/element-template-chooser";
import chooserStyles from "@bpmn-io/element-template-chooser/dist/element-template-chooser.css?inline";
import { CloudElementTemplatesPropertiesProviderModule } from "bpmn-js-element-templates";
import panelStyles from "bpmn-js-element-templates/dist/assets/element-templates.css?inline";
import templates from "./connector-templates.json?raw";
import type { Injector } from "./diagram-services.ts";

export const templateStyles = panelStyles + chooserStyles;
export const templateModules = [CloudElementTemplatesPropertiesProviderModule, chooser];

interface Element {
  businessObject: { get(name: string): unknown };
}

interface Provider {
  getGroups(element: Element): (groups: unknown) => unknown;
}

/** Call it before the import. */
export function addTemplates(modeler: Injector): void {
  modeler
    .get<{ setTemplates(all: unknown): void }>("elementTemplatesLoader")
    .setTemplates(JSON.parse(templates));
  // The provider hides the properties of an element whose template it lacks, such as one of Camunda's.
  const known = modeler.get<{ get(element: Element): unknown }>("elementTemplates");
  const provider = modeler.get<Provider>("elementTemplatesPropertiesProvider");
  const getGroups = provider.getGroups.bind(provider);
  provider.getGroups = (element) =>
    element.businessObject.get("zeebe:modelerTemplate") && !known.get(element)
      ? (groups) => groups
      : getGroups(element);
}
