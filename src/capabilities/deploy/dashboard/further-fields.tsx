/** The fields that most applications do without. They are folded, until the form uses one. */
import { useEffect, useState } from "preact/hooks";
import { ListField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { chooseFolderSources } from "../contract/check-form.ts";
import { chooseApplicationName, emptyFolderRow, type ImageForm } from "../contract/image-form.ts";
import { DeviceFields } from "./device-fields.tsx";

export function FurtherFields({ draft }: { readonly draft: Draft<ImageForm> }) {
  const { value, set } = draft;
  const isUsed = value.folders.length > 0 || `${value.device}${value.command}${value.more}` !== "";
  const [isOpen, setOpen] = useState(isUsed);
  useEffect(() => {
    if (isUsed) setOpen(true);
  }, [isUsed]);
  return (
    <details class="folded form-more" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Folders, device and command</summary>
      {isOpen && (
        <div class="stack">
          <FolderFields draft={draft} />
          <DeviceFields draft={draft} />
          <TextField
            name="command"
            label="Command"
            hint="Replaces the image's command, like the words after the image in docker run."
            value={value.command}
            onChange={(command) => set({ command })}
          />
          <TextField
            name="more"
            label="Further settings"
            hint="Other keys of a Compose service, one on each line, such as mem_limit: 256m."
            lines={Math.min(12, Math.max(2, value.more.split("\n").length))}
            value={value.more}
            onChange={(more) => set({ more })}
          />
        </div>
      )}
    </details>
  );
}

function FolderFields({ draft: { value, set } }: { readonly draft: Draft<ImageForm> }) {
  const name = chooseApplicationName(value);
  const sources = chooseFolderSources(name, value.folders);
  return (
    <ListField
      label="Folders"
      hint="The image's VOLUMEs are kept anyway. Add other folders to keep, each in a volume or at a path of the board."
      noun="folder"
      emptyRow={emptyFolderRow}
      value={value.folders}
      onChange={(folders) => set({ folders })}
    >
      {(row, setRow, index) => (
        <>
          <TextField
            name={`folders.${index}.path`}
            label="Folder to keep"
            placeholder="/data"
            value={row.path}
            onChange={(path) => setRow({ path })}
          />
          <TextField
            name={`folders.${index}.source`}
            label="Kept in"
            placeholder={name && sources[index]}
            value={row.source}
            onChange={(source) => setRow({ source })}
          />
          {!row.source.startsWith("/") && (
            <TextField
              name={`folders.${index}.gibibytes`}
              label="Size in GiB"
              placeholder="any"
              value={row.gibibytes}
              onChange={(gibibytes) => setRow({ gibibytes })}
            />
          )}
        </>
      )}
    </ListField>
  );
}
