import { extensionPart } from "#platform/board/extension-part.ts";
import { composeExtension } from "../board/agent-extension.ts";
import { networkExtension } from "../board/network-extension.ts";
import { podNamesExtension } from "../board/pod-names-extension.ts";
import { resolverExtension } from "./resolver-extension.ts";

export const composePart = extensionPart("compose", composeExtension);
export const podNamesPart = extensionPart("pod-names", podNamesExtension);
export const dockerResolverPart = extensionPart("docker-resolver", resolverExtension);
export const composeNetworkPart = extensionPart("compose-network", networkExtension);
