/* Workflows have no WebAssembly: the sandbox removes its global object before any of their code runs. The linker still
 * needs the engine functions that src/quickjs/wasm.rs refers to. These stubs are unreachable, and end the process. */
#include <stdlib.h>

#define ABSENT(name) void name(void) { abort(); }

ABSENT(v82jsc_set_mem_grow_cb) ABSENT(v82jsc_wasm_func_index) ABSENT(v82jsc_wasm_func_terminate)
ABSENT(v82jsc_wasm_module_error) ABSENT(wasm_byte_vec_delete) ABSENT(wasm_byte_vec_new) ABSENT(wasm_engine_new)
ABSENT(wasm_exporttype_name) ABSENT(wasm_exporttype_type) ABSENT(wasm_extern_as_func) ABSENT(wasm_extern_as_global)
ABSENT(wasm_extern_as_memory) ABSENT(wasm_extern_as_table) ABSENT(wasm_extern_kind)
ABSENT(wasm_externtype_as_functype_const) ABSENT(wasm_externtype_as_globaltype_const) ABSENT(wasm_externtype_kind)
ABSENT(wasm_foreign_as_ref) ABSENT(wasm_foreign_new) ABSENT(wasm_foreign_set_host_info_with_finalizer)
ABSENT(wasm_frame_func_index) ABSENT(wasm_frame_func_offset) ABSENT(wasm_frame_module_offset)
ABSENT(wasm_frame_vec_delete) ABSENT(wasm_func_as_extern) ABSENT(wasm_func_call) ABSENT(wasm_func_new_with_env)
ABSENT(wasm_func_type) ABSENT(wasm_functype_params) ABSENT(wasm_functype_results) ABSENT(wasm_global_as_extern)
ABSENT(wasm_global_get) ABSENT(wasm_global_new) ABSENT(wasm_global_set) ABSENT(wasm_global_type)
ABSENT(wasm_globaltype_content) ABSENT(wasm_globaltype_mutability) ABSENT(wasm_globaltype_new)
ABSENT(wasm_importtype_module) ABSENT(wasm_importtype_name) ABSENT(wasm_importtype_type) ABSENT(wasm_instance_exports)
ABSENT(wasm_instance_new) ABSENT(wasm_memory_data) ABSENT(wasm_memory_data_size) ABSENT(wasm_memory_grow)
ABSENT(wasm_memory_size) ABSENT(wasm_module_exports) ABSENT(wasm_module_imports) ABSENT(wasm_module_new)
ABSENT(wasm_module_validate) ABSENT(wasm_ref_get_host_info) ABSENT(wasm_runtime_set_log_level) ABSENT(wasm_store_new)
ABSENT(wasm_table_get) ABSENT(wasm_table_grow) ABSENT(wasm_table_set) ABSENT(wasm_table_size) ABSENT(wasm_trap_delete)
ABSENT(wasm_trap_message) ABSENT(wasm_trap_new) ABSENT(wasm_trap_trace) ABSENT(wasm_valtype_kind)
ABSENT(wasm_valtype_new)
