/**
 * Finds the Ingresses that HAProxy refuses, by bisection. Returns HAProxy's reasons by name. `faultWithout` returns why
 * HAProxy refuses the configuration without these Ingresses, or undefined if it is valid. The configuration without any
 * Ingress must be valid. If two are refused only together, the later one in `names` is returned.
 */
export async function bisectRefusedIngresses(
  names: readonly string[],
  faultWithout: (leftOut: ReadonlySet<string>) => Promise<string | undefined>,
): Promise<ReadonlyMap<string, string>> {
  const refused = new Map<string, string>();
  let leftOut = new Set(names);
  const admit = async (group: readonly string[]): Promise<void> => {
    const [first] = group;
    if (first === undefined) return;
    const rest = new Set(Array.from(leftOut).filter((name) => !group.includes(name)));
    const fault = await faultWithout(rest);
    if (fault === undefined) leftOut = rest;
    else if (group.length === 1) refused.set(first, fault);
    else {
      const half = Math.ceil(group.length / 2);
      await admit(group.slice(0, half));
      await admit(group.slice(half));
    }
  };
  await admit(names);
  return refused;
}
