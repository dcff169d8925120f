/** Edits the kernel's command line in `cmdline.txt`, which the firmware of a Raspberry Pi reads. */

const wanted = ["cgroup_enable=memory", "cgroup_memory=1"];
/** Parameters to remove, because they would override the wanted ones. */
const unwanted = ["cgroup_disable=memory", "cgroup_memory=0"];

/**
 * Returns the text of `cmdline.txt` with the memory cgroup enabled, or unchanged if it already is. Only the first line
 * is edited, and it stays one line, because the firmware reads no other. The parameters go before `systemd.run`, because
 * the first-run script of Raspberry Pi Imager deletes the line from there on.
 */
export function withMemoryCgroup(text: string): string {
  const [first = "", ...rest] = text.split("\n");
  const words = first.split(/\s+/).filter((word) => word !== "");
  const kept = words.filter((word) => !unwanted.includes(word));
  const missing = wanted.filter((word) => !kept.includes(word));
  if (missing.length === 0 && kept.length === words.length) return text;
  const firstRun = kept.findIndex((word) => word.startsWith("systemd.run"));
  const line = kept.toSpliced(firstRun < 0 ? kept.length : firstRun, 0, ...missing).join(" ");
  return [line, ...(rest.length === 0 ? [""] : rest)].join("\n");
}
