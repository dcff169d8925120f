/** Writes the administrator's kubeconfig, for `kubectl` and for `bramble` itself. */
import { base64OfText } from "#api/meta/base64.ts";

export interface Place {
  readonly fleet: string;
  /** The API server's URL, such as `https://10.99.0.1:6443`. */
  readonly server: string;
  readonly caPem: string;
}

export interface Administrator extends Place {
  readonly certificatePem: string;
  readonly keyPem: string;
  /** Each of these voters gets its own context, named `<node>@<fleet>`. */
  readonly voters?: readonly VoterPlace[];
}

export interface VoterPlace {
  readonly node: string;
  /** The voter's API URL, such as `https://10.99.0.2:6443`. */
  readonly server: string;
}

/** Renders the administrator's kubeconfig. Its current context points to `server`. */
export function writeKubeconfig(administrator: Administrator): string {
  const { fleet, server, caPem, certificatePem, keyPem, voters = [] } = administrator;
  const others = voters.map((voter) => ({ ...voter, name: `${voter.node}@${fleet}` }));
  const clusters = [{ name: fleet, server }, ...others].map(
    (each) => `
  - name: ${each.name}
    cluster:
      server: ${each.server}
      certificate-authority-data: ${base64OfText(caPem)}`,
  );
  const contexts = [
    { name: `admin@${fleet}`, cluster: fleet },
    ...others.map(({ name }) => ({ name, cluster: name })),
  ].map(
    ({ name, cluster }) => `
  - name: ${name}
    context:
      cluster: ${cluster}
      user: admin`,
  );
  return `apiVersion: v1
kind: Config
clusters:${clusters.join("")}
users:
  - name: admin
    user:
      client-certificate-data: ${base64OfText(certificatePem)}
      client-key-data: ${base64OfText(keyPem)}
contexts:${contexts.join("")}
current-context: admin@${fleet}
`;
}
