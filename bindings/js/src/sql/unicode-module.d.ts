/** The WebAssembly of module/unicode/ in base64. toolchain/unicode.mk writes the script. */
declare const base64: string;
export default base64;
