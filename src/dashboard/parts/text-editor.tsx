/** A text field with line numbers and marks at lines with errors. Files can be dropped on it. */
import type { Ref } from "preact";
import { useRef } from "preact/hooks";

export interface TextEditorProps {
  readonly label: string;
  readonly field: Ref<HTMLTextAreaElement>;
  readonly value: string;
  readonly faultyLines: readonly number[];
  readonly onChange: (text: string) => void;
  readonly onFiles: (files: readonly File[]) => void;
}

/** The line height in pixels; it must match the style sheet. */
const lineHeight = 20;

export function TextEditor({ label, field, value, faultyLines, onChange, onFiles }: TextEditorProps) {
  const gutter = useRef<HTMLDivElement>(null);
  const lines = value.split("\n").length;
  return (
    <div class="editor">
      <div class="editor-gutter" aria-hidden="true">
        <div ref={gutter}>
          {faultyLines.map((line) => (
            <span key={line} class="editor-fault" style={{ top: `${(line - 1) * lineHeight}px` }} />
          ))}
          <pre>{Array.from({ length: lines }, (_, index) => index + 1).join("\n")}</pre>
        </div>
      </div>
      <textarea
        ref={field}
        class="editor-text"
        aria-label={label}
        aria-invalid={faultyLines.length > 0}
        wrap="off"
        spellcheck={false}
        autocapitalize="none"
        autocomplete="off"
        placeholder="Paste YAML or JSON here, or drop a file"
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
        onScroll={({ currentTarget }) => {
          if (gutter.current !== null) gutter.current.style.transform = `translateY(${-currentTarget.scrollTop}px)`;
        }}
        onDragOver={(event) => event.preventDefault()}
        onDrop={(event) => {
          const files = Array.from(event.dataTransfer?.files ?? []);
          if (files.length === 0) return;
          event.preventDefault();
          onFiles(files);
        }}
      />
    </div>
  );
}

/** Puts the cursor into a line, selects it, and scrolls there. */
export function showLine(field: HTMLTextAreaElement | null, line: number): void {
  if (field === null) return;
  const before = field.value.split("\n").slice(0, line - 1);
  const start = before.reduce((sum, text) => sum + text.length + 1, 0);
  const end = field.value.indexOf("\n", start);
  field.focus();
  field.setSelectionRange(start, end < 0 ? field.value.length : end);
  field.scrollTop = Math.max(0, (line - 4) * lineHeight);
}
