/*
 * Checks a door's settings, which systemd reads as an EnvironmentFile. systemd drops a line that it
 * does not understand, and starts the door all the same. Without its --area, that door would open
 * for people who only walk past.
 */
#ifndef CLI_LANE_DOOR_SETTINGS_H
#define CLI_LANE_DOOR_SETTINGS_H

#include <stddef.h>

/*
 * Returns why systemd would not read the text as it was meant, or NULL. *line is then the line's
 * number. The cause quotes nothing, because the text has passwords.
 */
const char *door_settings_check(const char *text, size_t *line);

#endif
