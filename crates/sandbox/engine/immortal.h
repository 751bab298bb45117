/* Reference counting that leaves immortal objects unwritten. A fork has to copy each page that it writes to, and a run would
 * otherwise write to every built-in and name that it uses. */

/* No real count gets this high: the references would take gigabytes. If code without these macros changes such a count, they count
 * normally until it has this value again. */
#define DITTO_IMMORTAL (1 << 30)

#define DITTO_RETAIN(p) (JS_REF_COUNT(p) == DITTO_IMMORTAL ? DITTO_IMMORTAL : ++JS_REF_COUNT(p))
#define DITTO_RELEASE(p) (JS_REF_COUNT(p) == DITTO_IMMORTAL ? DITTO_IMMORTAL : --JS_REF_COUNT(p))
