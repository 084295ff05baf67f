/** The viewer's dropdowns work by keyboard, but have no ARIA roles. This adds those of a combobox. */

function describe(list: Element, input: Element): void {
  list.id ||= `${input.id}-options`;
  list.role = "listbox";
  input.role = "combobox";
  input.ariaExpanded = "true";
  input.setAttribute("aria-controls", list.id);
  input.removeAttribute("aria-activedescendant");
  for (const [index, option] of [...list.children].entries()) {
    const isActive = option.classList.contains("focused");
    option.id = `${list.id}-${index}`;
    option.role = "option";
    option.ariaSelected = String(isActive);
    if (isActive) input.setAttribute("aria-activedescendant", option.id);
  }
}

export function addDropdownRoles(container: HTMLElement, signal: AbortSignal): void {
  const observer = new MutationObserver(() => {
    for (const input of container.querySelectorAll("[role=combobox][aria-expanded=true]")) {
      if (document.getElementById(input.getAttribute("aria-controls") ?? "")) continue;
      input.ariaExpanded = "false";
      input.removeAttribute("aria-controls");
      input.removeAttribute("aria-activedescendant");
    }
    for (const list of container.querySelectorAll(".fjs-dropdownlist")) {
      const field = list.closest(".fjs-timepicker, .fjs-form-field");
      const input = field?.querySelector("input");
      if (input) describe(list, input);
    }
  });
  observer.observe(container, { subtree: true, childList: true, attributeFilter: ["class"] });
  signal.addEventListener("abort", () => observer.disconnect());
}
