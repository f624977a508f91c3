// Embeds the files of web/ with the assembler's .incbin, which needs no extra tool or compile time. Add a new file to both lists.

#include "CConsoleFiles.h"

#include <string.h>

// The build system does not track .incbin files. It does track what __has_include finds, and so recompiles this when a file changes.
#if !(__has_include("index.html") && __has_include("console.css") && __has_include("icon.svg") && __has_include("main.js") && \
      __has_include("api.js") && __has_include("dom.js") && __has_include("format.js") && __has_include("widgets.js") && \
      __has_include("activity.js") && __has_include("deletion.js") && __has_include("acls.js") && __has_include("quotas.js") && \
      __has_include("schemas.js") && __has_include("subject.js") && __has_include("register.js") && __has_include("produce.js") && \
      __has_include("history.js") && __has_include("login.js") && __has_include("cluster.js") && __has_include("settings.js") && \
      __has_include("topics.js") && __has_include("topic.js") && __has_include("records.js") && __has_include("groups.js") && \
      __has_include("group.js") && __has_include("picture.js") && __has_include("reset.js") && __has_include("transactions.js") && \
      __has_include("queue.js") && __has_include("mirrors.js") && \
      __has_include("record.js") && __has_include("record-text.js") && __has_include("record-export.js") && \
      __has_include("access.js") && __has_include("node.js") && __has_include("offset-history.js"))
#error "a file of the console is missing"
#endif

// Each file is its name and its text, both ended by a zero. An empty name ends the table.
#define ENTRY(name) ".asciz \"" name "\"\n.incbin \"" name "\"\n.byte 0\n"

__asm__(".pushsection .rodata\nmartlet_console_files:\n"
        ENTRY("index.html") ENTRY("console.css") ENTRY("icon.svg") ENTRY("main.js")
        ENTRY("api.js") ENTRY("dom.js") ENTRY("format.js") ENTRY("widgets.js")
        ENTRY("activity.js") ENTRY("deletion.js") ENTRY("acls.js") ENTRY("quotas.js")
        ENTRY("schemas.js") ENTRY("subject.js") ENTRY("register.js") ENTRY("produce.js") ENTRY("mirrors.js")
        ENTRY("history.js") ENTRY("login.js") ENTRY("cluster.js") ENTRY("settings.js")
        ENTRY("topics.js") ENTRY("topic.js") ENTRY("records.js") ENTRY("groups.js")
        ENTRY("record.js") ENTRY("record-text.js") ENTRY("record-export.js")
        ENTRY("group.js") ENTRY("picture.js") ENTRY("queue.js") ENTRY("reset.js") ENTRY("transactions.js")
        ENTRY("access.js") ENTRY("node.js") ENTRY("offset-history.js")
        ".byte 0\n.popsection\n");

extern const char martlet_console_files[] __attribute__((visibility("hidden")));

const char *martlet_console_file(const char *name) {
    for (const char *entry = martlet_console_files; *entry;) {
        const char *text = entry + strlen(entry) + 1;
        if (strcmp(entry, name) == 0) return text;
        entry = text + strlen(text) + 1;
    }
    return NULL;
}
