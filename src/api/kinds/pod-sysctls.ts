/** The sysctls of pods. A pod may only set those of a Linux namespace that it does not share with the host. */
import { isPlainObject } from "../meta/schema.ts";

const ofIpc = /^(kernel\.(shm|msg|sem$)|fs\.mqueue\.)/;
const ofNetwork = /^net\./;

/** Converts a sysctl name with slashes, such as `net/ipv4/ip_forward`, to the form with dots. */
export function dottedSysctl(name: string): string {
  const swapped: Readonly<Record<string, string>> = { "/": ".", ".": "/" };
  return /^[^.]*\//.test(name) ? name.replace(/[./]/g, (mark) => swapped[mark] ?? "") : name;
}

/** Returns the sysctls that would affect the whole board, because the pod has no namespace of its own for them. */
export function hostWideSysctls(sysctls: unknown, spec: { readonly [field: string]: unknown }): readonly string[] {
  const names = (Array.isArray(sysctls) ? sysctls : []).map((one: unknown) =>
    isPlainObject(one) ? dottedSysctl(String(one["name"])) : "",
  );
  return names.filter(
    (name) =>
      name !== "kernel.domainname" &&
      !(ofIpc.test(name) && spec["hostIPC"] !== true) &&
      !(ofNetwork.test(name) && spec["hostNetwork"] !== true),
  );
}
