/** In a file of its own, so that pages without a graph do not load it. */
// @ts-expect-error the package has no types
export { default as DrdViewer } from "dmn-js-drd/lib/NavigatedViewer";
// @ts-expect-error the package has no types
export { DmnModdle } from "dmn-moddle";

import "dmn-js-drd/assets/css/dmn-js-drd.css";
