import type { SliceExtension } from "../../../boards/slice-extension.ts";
import { aliasesAnnotation } from "../contract/annotations.ts";

/** Boards need the aliases of a project's Services. */
export const composeSlices: SliceExtension = () => ({ serviceAnnotations: () => [aliasesAnnotation] });
