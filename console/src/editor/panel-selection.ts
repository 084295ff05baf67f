/**
 * A diagram-js module: the properties panel shows an element that was selected before the panel was ready.
 *
 * The BPMN and DMN panels subscribe to the selection in a passive effect, after their first paint, and never read the
 * current one. No event announces that effect, so this module queues its own behind it, in the panel's copy of Preact.
 */
import { h, render } from "@bpmn-io/properties-panel/preact";
import { useEffect } from "@bpmn-io/properties-panel/preact/hooks";

interface EventBus {
  once(event: string, listener: () => void): void;
}

interface Selection {
  get(): unknown[];
  select(elements: unknown[]): void;
}

function repeatSelection(eventBus: EventBus, selection: Selection): void {
  const Repeat = () => {
    useEffect(() => {
      const selected = selection.get();
      if (selected.length > 0) selection.select(selected);
    }, []);
    return null;
  };
  const host = document.createElement("div");
  eventBus.once("propertiesPanel.rendered", () => render(h(Repeat, null), host));
  eventBus.once("diagram.destroy", () => render(null, host));
}
repeatSelection.$inject = ["eventBus", "selection"];

export const PanelSelectionModule = { __init__: [repeatSelection] };
