// expect: threw; line: 6; says: SyntaxError
// The compiler accepts this group. The engine refuses it, with a message of its own and without a position.
const fine = /(?<year>\d{4})/u;
export default {
  run() {
    return /(?<a>.)\k<b>/u.test("x") && fine.test("2024") ? null : undefined;
  },
};
