/** Tells whoever deletes an application how to bring it back. */
export function describeWayBack(application: ApplicationName): string {
  return `To bring ${application.name} back: ${formatRestoreCommand(application)}`;
}

export function formatRestoreCommand({ name, namespace }: ApplicationName): string {
  return `bramble volume trash restore app/${name} -n ${namespace}`;
}

export interface ApplicationName {
  readonly name: string;
  readonly namespace: string;
}
