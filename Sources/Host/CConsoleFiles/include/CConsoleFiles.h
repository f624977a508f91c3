#pragma once

/// The text of a file of the web console, in UTF-8; NULL if there is none of that name.
const char *martlet_console_file(const char *name);
