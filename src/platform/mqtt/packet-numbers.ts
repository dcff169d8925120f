/**
 * Imported for its effect: turns off a cache of the packet writer, which would hold 65,536 buffers and take more memory
 * than the rest of MQTT together. The package `mqtt` has its own copy of the writer, and the option `writeCache`.
 */
import { writeToStream } from "mqtt-packet";

writeToStream.cacheNumbers = false;
