/** On the Secret of a service account's token: a rekey has ended the token that the Secret had before. */
export const tokenReplacedAnnotation = "bramble.io/token-replaced";
