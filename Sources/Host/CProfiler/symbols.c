// Finds function names in the program's own ELF file. The symbol table is not loaded with the program, so it is mapped only meanwhile.
#include "cprofiler.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/// From Swift's runtime. Returns NULL for a name that is not Swift's.
extern char *swift_demangle(const char *name, size_t length, char *buffer, size_t *buffer_size, uint32_t flags);

static char *readable(const char *name) {
    char *demangled = swift_demangle(name, strlen(name), NULL, NULL, 0);
    return demangled != NULL ? demangled : strdup(name);
}

/// The first object is the program.
static int read_load_address(struct dl_phdr_info *object, size_t size, void *address) {
    (void)size;
    *(uintptr_t *)address = object->dlpi_addr;
    return 1;
}

/// The index of the first address that is not below `start`.
static size_t first_from(uintptr_t start, const uintptr_t *addresses, size_t count) {
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (addresses[middle] < start) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

static bool fits(uint64_t offset, uint64_t length, size_t file_size) { return offset <= file_size && length <= file_size - offset; }

static void search_file(const char *file, size_t size, const uintptr_t *addresses, size_t count, char **names) {
    const ElfW(Ehdr) *header = (const void *)file;
    if (size < sizeof *header || !fits(header->e_shoff, header->e_shnum * sizeof(ElfW(Shdr)), size)) return;
    uintptr_t load_address = 0;
    dl_iterate_phdr(read_load_address, &load_address);
    const ElfW(Shdr) *sections = (const void *)(file + header->e_shoff);
    for (const ElfW(Shdr) *table = sections; table < sections + header->e_shnum; table++) {
        if (table->sh_type != SHT_SYMTAB || table->sh_link >= header->e_shnum) continue;
        const ElfW(Shdr) *strings = &sections[table->sh_link];
        if (!fits(table->sh_offset, table->sh_size, size) || !fits(strings->sh_offset, strings->sh_size, size)) continue;
        if (strings->sh_size == 0 || file[strings->sh_offset + strings->sh_size - 1] != 0) continue;
        const ElfW(Sym) *symbols = (const void *)(file + table->sh_offset);
        for (const ElfW(Sym) *symbol = symbols; symbol < symbols + table->sh_size / sizeof *symbols; symbol++) {
            if (ELF64_ST_TYPE(symbol->st_info) != STT_FUNC || symbol->st_name >= strings->sh_size) continue;
            const uintptr_t start = load_address + symbol->st_value;
            for (size_t index = first_from(start, addresses, count); index < count && addresses[index] - start < symbol->st_size; index++) {
                if (names[index] == NULL) names[index] = readable(file + strings->sh_offset + symbol->st_name);
            }
        }
    }
}

static void search_program(const uintptr_t *addresses, size_t count, char **names) {
    const int descriptor = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return;
    struct stat status;
    void *file = fstat(descriptor, &status) == 0 ? mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, descriptor, 0) : MAP_FAILED;
    close(descriptor);
    if (file == MAP_FAILED) return;
    search_file(file, (size_t)status.st_size, addresses, count, names);
    munmap(file, (size_t)status.st_size);
}

void martlet_name_functions(const uintptr_t *addresses, size_t count, char **names) {
    memset(names, 0, count * sizeof *names);
    search_program(addresses, count, names);
    // A development build has shared libraries.
    for (size_t index = 0; index < count; index++) {
        Dl_info found;
        if (names[index] != NULL || dladdr((void *)addresses[index], &found) == 0 || found.dli_sname == NULL) continue;
        names[index] = readable(found.dli_sname);
    }
}
