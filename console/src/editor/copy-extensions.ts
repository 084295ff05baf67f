/** A bpmn-js module: unknown extensions stay with an element that is copied or changes its type. */

interface ModelElement {
  $type?: string;
  $attrs?: Record<string, string>;
  $descriptor?: { isGeneric?: boolean; ns: { uri: string } };
  $children?: ModelElement[];
  $parent?: ModelElement;
}

interface Moddle {
  createAny(name: string, namespace: string, properties: object): ModelElement;
}

interface EventBus {
  on<T>(event: string, priority: number, listener: (event: T) => unknown): void;
}

/** Before the listeners of bpmn-js and of the Camunda behaviours, which may end the event. */
const FIRST = 5_000;

function copyExtensions(eventBus: EventBus, moddle: Moddle): void {
  const copy = (source: ModelElement, parent: ModelElement): ModelElement => {
    const { $type = "", $children, ...properties } = source;
    const copied = moddle.createAny($type, source.$descriptor?.ns.uri ?? "", properties);
    copied.$parent = parent;
    if ($children) copied.$children = $children.map((it) => copy(it, copied));
    return copied;
  };
  eventBus.on<{ property?: ModelElement; parent: ModelElement }>(
    "moddleCopy.canCopyProperty",
    FIRST,
    ({ property, parent }) =>
      property?.$descriptor?.isGeneric ? copy(property, parent) : undefined,
  );
  eventBus.on<{ sourceElement: ModelElement; targetElement: ModelElement }>(
    "moddleCopy.canCopyProperties",
    FIRST,
    ({ sourceElement, targetElement }) => {
      if (targetElement.$attrs) Object.assign(targetElement.$attrs, sourceElement.$attrs);
    },
  );
}
copyExtensions.$inject = ["eventBus", "moddle"];

export const CopyExtensionsModule = { __init__: [copyExtensions] };
