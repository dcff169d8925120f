/** Must be imported first. Stops zod from compiling schemas to code, which the Content Security Policy forbids. */
import { config } from "zod";

config({ jitless: true });
