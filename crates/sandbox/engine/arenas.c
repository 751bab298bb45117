/* Makes later allocations use new arenas, and not the free blocks of the present ones. Included by unchanged.c. */
void ditto_renew_arenas(const JSValue *context)
{
    JSRuntime *runtime = JS_GetRuntime(JS_VALUE_GET_PTR(*context));
    struct list_head *link, *next;

    for (int i = 0; i < JS_ARENA_BLOCK_SIZE_COUNT; i++) {
        list_for_each_safe(link, next, &runtime->arena_state.free_arena_list[i]) {
            list_del(link);
            /* The engine unlinks an arena again when its last block is freed. */
            init_list_head(link);
        }
        /* Adding an arena would write to an old one. Only freeing the runtime reads this list. */
        list_del(&runtime->arena_state.arena_list[i]);
        init_list_head(&runtime->arena_state.arena_list[i]);
        /* One block stays, because the engine would otherwise free and set up the new arena many times in each run. */
        if (arena_block_sizes[i] <= JS_ARENA_SIZE / 4)
            js_arena_malloc(runtime, arena_block_sizes[i] - sizeof(JSMallocBlockHeader));
    }
}
