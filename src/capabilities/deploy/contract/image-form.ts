/** The input of the form that deploys an image. Numbers are texts, as the user has typed them. */
import { splitImageName } from "#api/rules/images/image-name.ts";

export interface PortRow {
  /** The port on which the program listens. */
  readonly port: string;
  /** The port on the local network; empty to take `port`, or a free one if that is taken. */
  readonly lanPort: string;
  readonly protocol: "TCP" | "UDP";
}

export interface VariableRow {
  readonly name: string;
  readonly value: string;
  readonly isSecret: boolean;
}

export interface FolderRow {
  /** The folder in the container. */
  readonly path: string;
  /** The name of a volume, or a path of the board; empty for a volume that is named after the folder. */
  readonly source: string;
  /** Empty for the usual size. */
  readonly gibibytes: string;
}

export interface ImageForm {
  readonly image: string;
  /** Empty to derive the name from the image. */
  readonly name: string;
  readonly namespace: string;
  readonly ports: readonly PortRow[];
  /** `lan`: through a LoadBalancer. `fleet`: only for pods. `host`: the pod shares its board's network. */
  readonly reach: "lan" | "fleet" | "host";
  /** A name for the application's web site, such as `notes.local`; empty for none. */
  readonly hostName: string;
  /** The container's port for that name; empty for the first one. */
  readonly webPort: string;
  readonly variables: readonly VariableRow[];
  /** The kind that an existing application keeps. That of a new one follows from its boards. */
  readonly kind?: "Deployment" | "DaemonSet" | undefined;
  readonly placement: "anywhere" | "all" | "chosen" | "label";
  /** The boards of the placement `chosen`. */
  readonly boards: readonly string[];
  /** The label selector of the placement `label`. */
  readonly selector: string;
  /** Whether a DaemonSet has the rollout policy `gradual`. */
  readonly isGradual: boolean;
  readonly folders: readonly FolderRow[];
  /** The name of a Device; empty for none. */
  readonly device: string;
  /** The device's path in the container; empty for its usual path. */
  readonly devicePath: string;
  readonly command: string;
  /** The keys of the Compose service that have no field, as YAML. */
  readonly more: string;
}

export type BoardChoice = Pick<ImageForm, "placement" | "boards" | "selector" | "kind">;

export const emptyPortRow: PortRow = { port: "", lanPort: "", protocol: "TCP" };
export const emptyVariableRow: VariableRow = { name: "", value: "", isSecret: false };
export const emptyFolderRow: FolderRow = { path: "", source: "", gibibytes: "" };

export const emptyImageForm: ImageForm = {
  image: "",
  name: "",
  namespace: "default",
  ports: [emptyPortRow],
  reach: "lan",
  hostName: "",
  webPort: "",
  variables: [],
  placement: "anywhere",
  boards: [],
  selector: "",
  isGradual: true,
  folders: [],
  device: "",
  devicePath: "",
  command: "",
  more: "",
};

/** The Compose converter shortens longer names. */
export const nameLengthMax = 46;

/** Returns the typed name, or else one from the image: `node-red` for `docker.io/nodered/node_red:4`. */
export function chooseApplicationName({ name, image }: Pick<ImageForm, "name" | "image">): string {
  if (name.trim() !== "") return name.trim();
  const { path } = splitImageName(image.trim().toLowerCase());
  const words = path.slice(path.lastIndexOf("/") + 1).match(/[a-z0-9]+/g) ?? [];
  // The name of a Service must begin with a letter.
  const joined = words.join("-").replace(/^(?=\d)/, "app-");
  return joined.slice(0, nameLengthMax).replace(/-$/, "");
}
