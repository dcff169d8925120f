/** How long the object URL stays valid, because the browser starts the download after the click. */
const beginMs = 10_000;

/** Saves a file with the browser's downloads. */
export function saveFile(name: string, content: Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  window.setTimeout(() => URL.revokeObjectURL(link.href), beginMs);
}
