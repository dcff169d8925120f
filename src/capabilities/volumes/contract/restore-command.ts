/** Tells whoever deletes an application how to bring it back. */
export function describeWayBack({ name, namespace }: { readonly name: string; readonly namespace: string }): string {
  return `To bring ${name} back: bramble volume trash restore app/${name} -n ${namespace}`;
}
