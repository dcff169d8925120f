/** The actions behind `bramble image`. */
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { ApplyStep } from "#cli/objects/input-format.ts";
import type { ImagePlatform } from "../contract/loaded-image.ts";
import type { RegistryLogin } from "./store-login.ts";

/** Images that are ready to be sent. Disposing of them removes their temporary files. */
export interface OpenedImages extends AsyncDisposable {
  /** The images' full names, with registry and tag. */
  readonly names: readonly string[];
  /** Resolves when the board has the whole image. Throws `ApiError` and `UsageError`. */
  send(name: string, upload: ImageUpload): Promise<SentImage>;
}

export interface ImageUpload {
  readonly files: AdministratorFiles;
  readonly board: string;
  /** Images whose layers need not be sent, and the boards that have them. */
  readonly known: readonly ImagePlatform[];
  readonly holders: readonly string[];
  /** The build that this one replaces. Changed layers are sent as differences from its layers. */
  readonly former: readonly ImagePlatform[];
  /** Reports the upload's progress. `what` is a label such as `layer 2 of 5: sending`. */
  readonly onProgress: (what: string, bytes: number, totalBytes: number) => void;
  readonly onWarning: (text: string) => void;
}

export interface SentImage {
  readonly digest: string;
  readonly size: number;
  readonly platforms: ImagePlatform[];
  /** Bytes sent and received. */
  readonly sentBytes: number;
  /** The bytes for each layer that was sent as a difference, by `diffID`. */
  readonly differenceBytes: ReadonlyMap<string, number>;
}

export interface ImageActions {
  /** Opens images from archives, standard input (`-`) or the local engine. `name` overrides the images' names. */
  openImages(sources: readonly string[], name: string | undefined, signal: AbortSignal): Promise<OpenedImages>;
  /** Reads this user's login for a registry. Throws `UsageError`. */
  readLogin(registry: string): Promise<RegistryLogin>;
  /** Offers to store the logins that the images of an apply need. */
  readonly offerLogins: ApplyStep;
}
