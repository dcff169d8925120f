/** The Compose file that the form has written, for download, and the converter's warnings about it. */
import { Command } from "#dashboard/parts/command.tsx";
import { saveFile } from "#dashboard/parts/save-file.ts";
import { type ApplicationFiles, secretsFile } from "../contract/compose-data.ts";

interface FilesPreviewProps {
  readonly files: ApplicationFiles;
  readonly namespace: string;
  readonly warnings: readonly string[];
}

export function FilesPreview({ files: { compose, secrets }, namespace, warnings }: FilesPreviewProps) {
  return (
    <>
      {[...new Set(warnings)].map((warning) => (
        <p key={warning} class="notice tone-warning">
          {warning}
        </p>
      ))}
      <details class="folded">
        <summary>Compose file</summary>
        <div class="stack">
          <pre class="manifest-text">{compose}</pre>
          <p class="hint">
            {secrets !== "" && `The secret variables are in ${secretsFile}, which belongs beside it. `}
            In the fleet, the role view can read neither the command nor the value of any variable.
          </p>
          <div class="tools">
            <DownloadButton name="compose.yaml" text={compose} />
            {secrets !== "" && <DownloadButton name={secretsFile} text={secrets} />}
          </div>
          <Command text={`bramble apply -n ${namespace} -f compose.yaml`} />
        </div>
      </details>
    </>
  );
}

function DownloadButton({ name, text }: { readonly name: string; readonly text: string }) {
  return (
    <button type="button" class="button small" onClick={() => saveFile(name, new Blob([text]))}>
      Download {name}
    </button>
  );
}
