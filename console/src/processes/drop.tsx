/** Takes files to deploy. */

import { useRef, useState } from "preact/hooks";
import { address } from "../address.ts";
import { useListener } from "../parts/listener.ts";
import { Button } from "../parts/small.tsx";
import { KINDS } from "./deploy.ts";
import { DeployDialog } from "./deploy-dialog.tsx";

/** Files may be dropped anywhere on the page, or chosen. */
export function DropField() {
  const [files, setFiles] = useState<File[]>();
  const [isOver, setIsOver] = useState(false);
  const chooser = useRef<HTMLInputElement>(null);
  const has = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;
  const over = (event: DragEvent) => {
    if (!has(event)) return;
    event.preventDefault();
    setIsOver(true);
  };
  const left = (event: DragEvent) => event.relatedTarget === null && setIsOver(false);
  const dropped = (event: DragEvent) => {
    if (!has(event)) return;
    event.preventDefault();
    setIsOver(false);
    setFiles([...(event.dataTransfer?.files ?? [])]);
  };
  useListener(window, "dragover", over);
  useListener(window, "dragleave", left);
  useListener(window, "drop", dropped);
  return (
    <div class={`drop ${isOver ? "over" : ""}`}>
      <p>
        Drop .bpmn, .dmn or .form files here,{" "}
        <Button onClick={() => chooser.current?.click()}>choose files</Button> or{" "}
        <a class="button" href={address(["editor"])}>
          open the editor
        </a>
      </p>
      <input
        ref={chooser}
        type="file"
        multiple
        hidden
        accept={KINDS}
        aria-label="Files to deploy"
        onChange={(event) => {
          setFiles([...(event.currentTarget.files ?? [])]);
          event.currentTarget.value = "";
        }}
      />
      {files && files.length > 0 && (
        <DeployDialog files={files} onClose={() => setFiles(undefined)} />
      )}
    </div>
  );
}
