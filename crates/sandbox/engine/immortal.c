/* Makes all present objects, shapes, functions and atoms immortal: see immortal.h. Included by unchanged.c. */
void ditto_make_immortal(const JSValue *context)
{
    JSRuntime *runtime = JS_GetRuntime(JS_VALUE_GET_PTR(*context));
    struct list_head *link;

    list_for_each(link, &runtime->gc_obj_list) {
        JSGCObjectHeader *header = list_entry(link, JSGCObjectHeader, link);
        /* An unhashed shape belongs to one object, which changes it in place. */
        if (js_rc(header)->gc_obj_type != JS_GC_OBJ_TYPE_SHAPE || ((JSShape *)header)->is_hashed)
            JS_REF_COUNT(header) = DITTO_IMMORTAL;
    }
    for (int i = 0; i < runtime->atom_size; i++) {
        if (!atom_is_free(runtime->atom_array[i]))
            JS_REF_COUNT(runtime->atom_array[i]) = DITTO_IMMORTAL;
    }
}
