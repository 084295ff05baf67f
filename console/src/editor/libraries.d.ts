/** These packages ship no types. The adapters declare the parts that they use. */
declare module "@bpmn-io/element-template-chooser";
declare module "bpmn-auto-layout";
declare module "bpmn-js-element-templates";
declare module "bpmn-js-properties-panel";
declare module "camunda-bpmn-js-behaviors/lib/camunda-cloud";
declare module "dmn-js/lib/Modeler";
declare module "dmn-js-properties-panel";
declare module "dmn-js-shared/lib/features/data-types";
