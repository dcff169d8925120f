/** The meaning of a state, which the style sheet turns into a colour. The colour is always accompanied by text. */
export type Tone = "good" | "busy" | "warning" | "bad" | "quiet";
