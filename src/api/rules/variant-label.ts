/** A label on a ConfigMap or Secret: the name of the one in its namespace whose keys it replaces on some boards. */
export const variantOfLabel = "bramble.io/variant-of";
