import { toShellWord } from "#lib/quote-for-shell.ts";

/** The command that makes a shell use this kubeconfig. */
export function kubeconfigLine(path: string): string {
  if (process.platform === "win32") return `$env:KUBECONFIG = '${path.replaceAll("'", "''")}'`;
  return `export KUBECONFIG=${toShellWord(path)}`;
}
