// expect: nothing_to_do
// Text in a string is not an import.
export default { run: () => void "import('node:fs')" };
