/* Detects whether a run read one of the fields of `ctx` that differ between slots. Included by unchanged.c.
 *
 * A script could tell getters or a proxy from plain fields. QuickJS has a third kind of property, which it fills on first
 * access and which no script can tell from a plain one. The fields are converted to that kind, so one that is still unfilled
 * at the end was never read. */

/* More than `ctx` has. With more fields, every run counts as having read one. */
#define MOST_FIELDS 12

static struct {
    JSObject *object;
    int count;
    /* Of the engine's initialisers, only that for a module's namespace returns a stored value: `module_ns`. */
    JSModuleDef values[MOST_FIELDS];
} watched;

/* Fields that depend only on the workflow. Any other name is watched, including those that are added later. */
static bool is_constant(JSContext *ctx, JSAtom atom)
{
    static const char *const constants[] = { "workflow", "account", "args", "log", "chain" };
    char buffer[ATOM_GET_STR_BUF_SIZE];
    const char *name = JS_AtomGetStr(ctx, buffer, sizeof(buffer), atom);

    for (size_t i = 0; i < countof(constants); i++) {
        if (!strcmp(name, constants[i]))
            return true;
    }
    return false;
}

/* Makes the watched fields plain again. This allocates nothing, because the object has its own shape. */
static void unwatch(JSContext *ctx)
{
    if (!watched.object)
        return;
    complete(ctx, watched.object);
    while (watched.count > 0)
        JS_FreeValue(ctx, watched.values[--watched.count].module_ns);
    JS_FreeValue(ctx, JS_MKPTR(JS_TAG_OBJECT, watched.object));
    watched.object = NULL;
}

/* Watches a frozen plain object in place of the previous one. Any other value counts as accessed. Getters are not watched:
 * the driver's code in them must report what it reveals. */
void ditto_watch(const JSValue *context, const JSValue *value)
{
    JSContext *ctx = JS_VALUE_GET_PTR(*context);
    JSObject *object = JS_VALUE_GET_TAG(*value) == JS_TAG_OBJECT ? JS_VALUE_GET_OBJ(*value) : NULL;

    unwatch(ctx);
    if (!object || object->class_id != JS_CLASS_OBJECT || !is_frozen(object))
        return;
    if (js_shape_prepare_update(ctx, object, NULL) < 0) {
        JS_FreeValue(ctx, JS_GetException(ctx));
        return;
    }
    watched.object = JS_VALUE_GET_OBJ(js_dup(*value));
    for (int i = 0; i < object->shape->prop_count; i++) {
        JSShapeProperty *name = &get_shape_prop(object->shape)[i];
        JSProperty *property = &object->prop[i];
        if (name->atom == JS_ATOM_NULL || (name->flags & JS_PROP_TMASK) != JS_PROP_NORMAL || is_constant(ctx, name->atom))
            continue;
        /* The initialiser would take `undefined` for a namespace that it has to build. */
        if (watched.count == MOST_FIELDS || JS_IsUndefined(property->u.value)) {
            unwatch(ctx);
            return;
        }
        watched.values[watched.count].module_ns = property->u.value;
        property->u.init.realm_and_id = (uintptr_t)JS_DupContext(ctx) | JS_AUTOINIT_ID_MODULE_NS;
        property->u.init.opaque = &watched.values[watched.count++];
        name->flags |= JS_PROP_AUTOINIT;
    }
}

/* Whether a watched field may have been read. */
bool ditto_accessed(void)
{
    int unread = 0;

    if (!watched.object)
        return true;
    for (int i = 0; i < watched.object->shape->prop_count; i++)
        unread += (get_shape_prop(watched.object->shape)[i].flags & JS_PROP_TMASK) == JS_PROP_AUTOINIT;
    return unread != watched.count;
}
