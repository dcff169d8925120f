/** The buttons that upload and download a claim's files. Each shows its progress, and can be cancelled. */
import { useRef, useState } from "preact/hooks";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { UsageError } from "#lib/errors.ts";
import type { ClaimFiles } from "../../contract/files/claim-files.ts";
import type { FileEntry } from "../../contract/files/file-messages.ts";
import { plainNameText } from "../../contract/files/file-path.ts";
import { downloadFile, readSlices } from "./browser-files.ts";

type Transfer = (onProgress: (share: number) => void) => Promise<void>;

/** `progress` takes the place of the button while a transfer runs. */
function useTransfer() {
  const [percent, setPercent] = useState<number | undefined>(undefined);
  const isCancelled = useRef(false);
  const start = async (transfer: Transfer) => {
    isCancelled.current = false;
    setPercent(0);
    try {
      await transfer((share) => {
        if (isCancelled.current) throw new UsageError("the transfer was cancelled, and has changed no file");
        setPercent(Math.floor(100 * share));
      });
    } catch (error) {
      showNotice("bad", errorMessage(error));
    } finally {
      setPercent(undefined);
    }
  };
  const progress = percent !== undefined && (
    <button type="button" class="button" onClick={() => (isCancelled.current = true)}>
      Cancel ({percent} %)
    </button>
  );
  return { start, progress };
}

interface UploadButtonProps {
  readonly files: ClaimFiles;
  readonly folder: string;
  readonly onChange: () => void;
}

export function UploadButton({ files, folder, onChange }: UploadButtonProps) {
  const input = useRef<HTMLInputElement>(null);
  const { start, progress } = useTransfer();
  const upload = (chosen: readonly File[]) =>
    start(async (onProgress) => {
      for (const file of chosen) {
        const name = plainNameText(file.name);
        const { trashId } = await files.put(
          { path: `${folder}/${name}`, bytes: file.size },
          readSlices(file, onProgress),
        );
        onChange();
        if (trashId === undefined) showNotice("good", `${name} is uploaded.`);
        else showNotice("good", `${name} is replaced.`, () => files.restore(trashId).then(onChange));
      }
    });
  return (
    <>
      {progress || (
        <button type="button" class="button primary" onClick={() => input.current?.click()}>
          Upload
        </button>
      )}
      <input
        ref={input}
        type="file"
        multiple
        hidden
        onChange={({ currentTarget }) => {
          void upload(Array.from(currentTarget.files ?? []));
          // Otherwise the same file could not be chosen again.
          currentTarget.value = "";
        }}
      />
    </>
  );
}

interface DownloadButtonProps {
  readonly files: ClaimFiles;
  readonly path: string;
  readonly entry: FileEntry;
}

export function DownloadButton({ files, path, entry }: DownloadButtonProps) {
  const { start, progress } = useTransfer();
  const download: Transfer = async (onProgress) => {
    if (await downloadFile(files, path, entry, onProgress))
      showNotice("bad", `${entry.name} has changed while it was read, so the download may be mixed.`);
  };
  return (
    progress || (
      <button type="button" class="button" onClick={() => void start(download)}>
        Download
      </button>
    )
  );
}
