/* Detects whether a run changed anything that the next run of the same module would see. All state of such a module is
 * reachable from its namespace (crates/sandbox/src/engine/holdings.rs). `ditto_remember` serialises these objects into
 * 64-bit words, and `ditto_unchanged` does so again and compares. In JavaScript, this would take as long as a short run.
 *
 * QuickJS has no interface for it, so this file is compiled together with QuickJS. */
#include "immortal.h"
#include "quickjs.c"

/* Maximum number of objects: scanning more would take longer than a fork. */
#define MOST_OBJECTS 4096

static struct {
    /* While they are collected: all objects found. Afterwards: those that can change. */
    JSObject **objects;
    size_t count, objects_size;
    uint64_t *words;
    size_t length, words_size;
    /* The next word to compare; none while the words are written. */
    size_t at;
    bool compares;
} known;

/* Writes the next word, or compares it. */
static bool say(JSContext *ctx, uint64_t word)
{
    if (known.compares)
        return known.at < known.length && known.words[known.at++] == word;
    if (known.length == known.words_size) {
        size_t size = known.words_size ? 2 * known.words_size : 1024;
        uint64_t *words = js_realloc(ctx, known.words, size * sizeof(*words));
        if (!words)
            return false;
        known.words = words;
        known.words_size = size;
    }
    known.words[known.length++] = word;
    return true;
}

/* A remembered object is never freed, so that no later one can have its address. */
static bool say_object(JSContext *ctx, JSObject *object)
{
    if (object && !known.compares)
        js_dup(JS_MKPTR(JS_TAG_OBJECT, object));
    return say(ctx, (uintptr_t)object);
}

static bool say_value(JSContext *ctx, JSValueConst value)
{
    int tag = JS_VALUE_GET_TAG(value);
    uint64_t word;

    if (JS_VALUE_HAS_REF_COUNT(value)) {
        word = (uintptr_t)JS_VALUE_GET_PTR(value);
        if (!known.compares)
            js_dup(value);
    } else if (tag == JS_TAG_FLOAT64 || tag == JS_TAG_SHORT_BIG_INT) {
        memcpy(&word, &value, sizeof(word));
    } else {
        word = (uint32_t)JS_VALUE_GET_INT(value);
    }
    return say(ctx, (uint32_t)tag) && say(ctx, word);
}

static uint32_t elements(const JSObject *object)
{
    return object->class_id == JS_CLASS_ARRAY && object->fast_array ? object->u.array.count : 0;
}

/* Describes an object's own state, without following the objects that it refers to. */
static bool describe(JSContext *ctx, JSObject *object)
{
    JSShape *shape = object->shape;
    JSShapeProperty *names = get_shape_prop(shape);
    uint64_t form = object->extensible | object->fast_array << 1 | (uint64_t)elements(object) << 32;
    bool same = say(ctx, form) && say_object(ctx, shape->proto) && say(ctx, shape->prop_count);

    for (int i = 0; same && i < shape->prop_count; i++) {
        JSProperty *property = &object->prop[i];
        same = say(ctx, (uint64_t)names[i].atom << 32 | names[i].flags);
        if (names[i].atom == JS_ATOM_NULL)
            continue;
        if (!known.compares)
            JS_DupAtom(ctx, names[i].atom);
        switch (names[i].flags & JS_PROP_TMASK) {
        case JS_PROP_NORMAL:
            same = same && say_value(ctx, property->u.value);
            break;
        case JS_PROP_VARREF:
            same = same && say_value(ctx, *property->u.var_ref->pvalue);
            break;
        case JS_PROP_GETSET:
            same = same && say_object(ctx, property->u.getset.getter) && say_object(ctx, property->u.getset.setter);
            break;
        }
    }
    for (uint32_t i = 0; same && i < elements(object); i++)
        same = say_value(ctx, object->u.array.u.values[i]);
    return same;
}

/* Creates the properties that the engine creates at their first use, so that a first use changes nothing. */
static bool complete(JSContext *ctx, JSObject *object)
{
    for (int i = 0; i < object->shape->prop_count; i++) {
        JSShapeProperty *name = &get_shape_prop(object->shape)[i];
        if (name->atom == JS_ATOM_NULL || (name->flags & JS_PROP_TMASK) != JS_PROP_AUTOINIT)
            continue;
        if (JS_AutoInitProperty(ctx, object, name->atom, &object->prop[i], name) < 0) {
            JS_FreeValue(ctx, JS_GetException(ctx));
            return false;
        }
    }
    return true;
}

static bool is_frozen(const JSObject *object)
{
    const JSShapeProperty *names = get_shape_prop(object->shape);

    if (object->extensible || elements(object) > 0)
        return false;
    for (int i = 0; i < object->shape->prop_count; i++) {
        int open = (names[i].flags & JS_PROP_TMASK) == JS_PROP_GETSET ? JS_PROP_CONFIGURABLE
                                                                     : JS_PROP_CONFIGURABLE | JS_PROP_WRITABLE;
        if (names[i].atom != JS_ATOM_NULL && names[i].flags & open)
            return false;
    }
    return true;
}

/* Whether properties, elements and prototype are all that a run can change of such an object. */
static bool is_plain(const JSObject *object)
{
    switch (object->class_id) {
    case JS_CLASS_OBJECT:
    case JS_CLASS_ARRAY:
    case JS_CLASS_MODULE_NS:
    case JS_CLASS_REGEXP:
    case JS_CLASS_C_FUNCTION:
    case JS_CLASS_BYTECODE_FUNCTION:
    case JS_CLASS_GENERATOR_FUNCTION:
    case JS_CLASS_ASYNC_FUNCTION:
    case JS_CLASS_ASYNC_GENERATOR_FUNCTION:
        return true;
    default:
        return false;
    }
}

static bool find(JSContext *ctx, JSObject *object)
{
    if (!object || object->tmp_mark)
        return true;
    if (known.count == known.objects_size) {
        size_t size = known.objects_size ? 2 * known.objects_size : 256;
        JSObject **objects = size <= MOST_OBJECTS ? js_realloc(ctx, known.objects, size * sizeof(*objects)) : NULL;
        if (!objects)
            return false;
        known.objects = objects;
        known.objects_size = size;
    }
    object->tmp_mark = 1;
    known.objects[known.count++] = object;
    return true;
}

static bool find_value(JSContext *ctx, JSValueConst value)
{
    return JS_VALUE_GET_TAG(value) != JS_TAG_OBJECT || find(ctx, JS_VALUE_GET_OBJ(value));
}

/* Collects the objects that an object's properties and elements refer to. */
static bool follow(JSContext *ctx, JSObject *object)
{
    JSShapeProperty *names = get_shape_prop(object->shape);
    bool found = true;

    for (int i = 0; found && i < object->shape->prop_count; i++) {
        JSProperty *property = &object->prop[i];
        if (names[i].atom == JS_ATOM_NULL)
            continue;
        switch (names[i].flags & JS_PROP_TMASK) {
        case JS_PROP_NORMAL:
            found = find_value(ctx, property->u.value);
            break;
        case JS_PROP_VARREF:
            found = find_value(ctx, *property->u.var_ref->pvalue);
            break;
        case JS_PROP_GETSET:
            found = find(ctx, property->u.getset.getter) && find(ctx, property->u.getset.setter);
            break;
        }
    }
    for (uint32_t i = 0; found && i < elements(object); i++)
        found = find_value(ctx, object->u.array.u.values[i]);
    return found;
}

/* Collects the built-ins that sdk/lockdown.js leaves mutable: new global names, and a few methods of the roots. */
static bool find_built_ins(JSContext *ctx)
{
    JSObject *global = JS_VALUE_GET_OBJ(ctx->global_obj);
    bool found = complete(ctx, global) && find(ctx, global);

    for (int i = 0; found && i < global->shape->prop_count; i++) {
        JSShapeProperty *name = &get_shape_prop(global->shape)[i];
        JSProperty *prototype;
        JSValueConst value;
        if (name->atom == JS_ATOM_NULL || (name->flags & JS_PROP_TMASK) == JS_PROP_GETSET)
            continue;
        value = (name->flags & JS_PROP_TMASK) == JS_PROP_VARREF ? *global->prop[i].u.var_ref->pvalue
                                                                : global->prop[i].u.value;
        if (JS_VALUE_GET_TAG(value) != JS_TAG_OBJECT)
            continue;
        found = complete(ctx, JS_VALUE_GET_OBJ(value));
        name = found ? find_own_property(&prototype, JS_VALUE_GET_OBJ(value), JS_ATOM_prototype) : NULL;
        if (name && (name->flags & JS_PROP_TMASK) == JS_PROP_NORMAL
            && JS_VALUE_GET_TAG(prototype->u.value) == JS_TAG_OBJECT)
            found = complete(ctx, JS_VALUE_GET_OBJ(prototype->u.value)) && find_value(ctx, prototype->u.value);
    }
    return found;
}

/* These functions take v8x handles, which are pointers to values. A context's value holds a pointer to the context. */

/* Describes everything that a module holds. False if that is too much, or cannot be seen completely. */
bool ditto_remember(const JSValue *context, const JSValue *module)
{
    JSContext *ctx = JS_VALUE_GET_PTR(*context);
    size_t kept = 0;
    bool complete_so_far = find_value(ctx, *module);

    for (size_t i = 0; complete_so_far && i < known.count; i++) {
        JSObject *object = known.objects[i];
        complete_so_far = is_plain(object) && complete(ctx, object) && follow(ctx, object);
    }
    complete_so_far = complete_so_far && find_built_ins(ctx);
    for (size_t i = 0; i < known.count; i++)
        known.objects[i]->tmp_mark = 0;
    for (size_t i = 0; complete_so_far && i < known.count; i++) {
        JSObject *object = known.objects[i];
        if (is_frozen(object))
            continue;
        known.objects[kept++] = object;
        complete_so_far = say_object(ctx, object) && describe(ctx, object);
    }
    known.count = kept;
    known.compares = true;
    return complete_so_far;
}

/* Whether everything is as `ditto_remember` found it. */
bool ditto_unchanged(const JSValue *context)
{
    JSContext *ctx = JS_VALUE_GET_PTR(*context);

    known.at = 0;
    for (size_t i = 0; i < known.count; i++) {
        if (!say_object(ctx, known.objects[i]) || !describe(ctx, known.objects[i]))
            return false;
    }
    return true;
}

/* Whether no microtask waits. */
bool ditto_idle(const JSValue *context)
{
    JSContext *ctx = JS_VALUE_GET_PTR(*context);
    return !JS_IsJobPending(JS_GetRuntime(ctx));
}

#include "accessed.c"
#include "arenas.c"
#include "immortal.c"
