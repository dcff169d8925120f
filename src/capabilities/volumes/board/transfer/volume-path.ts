/** A path in a volume has one character per byte (latin1), so that any name survives. The root is "". */

/** Maximum depth, because each level keeps a descriptor open. */
export const levelsMax = 256;
const nameBytesMax = 255;

/** Whether the path is valid and stays inside the volume. */
export function isVolumePath(path: string): boolean {
  if (path === "") return true;
  const names = path.split("/", levelsMax + 1);
  return names.length <= levelsMax && names.every(isValidFileName);
}

function isValidFileName(name: string): boolean {
  const hasOnlyBytes = !name.includes("\0") && !/[\u0100-\uffff]/.test(name);
  return hasOnlyBytes && name !== "" && name !== "." && name !== ".." && name.length <= nameBytesMax;
}

export function parentPath(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

/** Formats a path for messages: quoted, on one line, and short. */
export function quotePath(path: string): string {
  const text = Buffer.from(path, "latin1").toString() || ".";
  return JSON.stringify(text.length > 200 ? `${text.slice(0, 100)}…${text.slice(-100)}` : text);
}
