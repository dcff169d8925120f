/** Takes a `docker run` line, and fills in the form from it. */
import { useState } from "preact/hooks";
import { TextField } from "#dashboard/parts/form/fields.tsx";
import { UsageError } from "#lib/errors.ts";
import { type PastedLine, readDockerRun } from "../contract/docker-run/read-docker-run.ts";

interface PasteFieldProps {
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly onRead: (fields: PastedLine["fields"]) => void;
}

export function PasteField({ text, onChange, onRead }: PasteFieldProps) {
  const [isOpen, setOpen] = useState(text !== "");
  const [result, setResult] = useState<{ readonly problem?: string; readonly notes?: readonly string[] }>({});
  const read = () => {
    try {
      const { fields, notes } = readDockerRun(text);
      onRead(fields);
      setResult({ notes });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      setResult({ problem: error.message });
    }
  };
  return (
    <details class="folded form-more" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Paste a docker run line</summary>
      <div class="stack">
        <TextField
          label="docker run line"
          hint="Copy it from the image's page. It is only read, and replaces the fields below."
          lines={5}
          problem={result.problem}
          value={text}
          onChange={(changed) => {
            setResult({});
            onChange(changed);
          }}
        />
        <div>
          <button type="button" class="button" onClick={read}>
            Fill in the form
          </button>
        </div>
        <div class="stack" role="status">
          {result.notes?.length === 0 && <p class="notice tone-good">The form has everything of this line.</p>}
          {result.notes?.map((note) => (
            <p key={note} class="notice tone-warning">
              {note}
            </p>
          ))}
        </div>
      </div>
    </details>
  );
}
