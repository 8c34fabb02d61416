/*
 * Reads a door's settings, which systemd reads as an EnvironmentFile. systemd drops a line that it
 * does not understand, and starts the door all the same. Without its --area, that door would open
 * for people who only walk past.
 */
#ifndef CLI_DOOR_SETTINGS_H
#define CLI_DOOR_SETTINGS_H

#include <stddef.h>

#define DOOR_SETTINGS_MAX (1 << 20)

/*
 * Returns why systemd would not read the text as it was meant, or NULL. *line is then the line's
 * number. The cause quotes nothing, because the text has passwords.
 */
const char *door_settings_check(const char *text, size_t *line);
/* Copies the word that the door gets by an option in OPTIONS, or else by a variable, or else "". */
void door_settings_find(const char *text, const char *variable, const char *option, char *out,
			size_t room);

#endif
