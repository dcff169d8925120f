import { quote } from "shlex";

/** The command that makes a shell use this kubeconfig. */
export function kubeconfigLine(path: string): string {
  if (process.platform === "win32") return `$env:KUBECONFIG = '${path.replaceAll("'", "''")}'`;
  return `export KUBECONFIG=${quote(path)}`;
}
