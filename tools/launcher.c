/* The launcher: hand a call to a warm worker of the API service, or else start the Python program.
 *
 * Starting Python takes longer than a whole call of Pacemaker's tools. This program knows nothing
 * about any tool; src/paceline/api/quick_calls.py decides everything and describes the protocol.
 * tools/package_launcher.py compiles it once for each program, defining NAME, SCRIPT, and
 * what src/paceline/model/host/quick_programs.py says: FIRST_WORD, PROTOCOL and TRIED.
 * src/paceline/cli/launcher.py does the same in Python; change both together.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define PATIENCE_MS 250 /* Until a worker takes the call; each call loses this to a hung service. */
#define EXIT_INTERRUPTED 130
#define EXIT_NOT_CONNECTED 102
#define NOT_SERVED (-1)

extern char **environ;

static char buffer[1 << 16];
static size_t used = sizeof(uint32_t); /* The request begins with its length. */
static int service = -1;
static int patience_ms = PATIENCE_MS;

/* Append a string to the request. If it does not fit, `used` ends up beyond the buffer. */
static void add(const char *text)
{
    size_t size = strlen(text) + 1;
    if (used + size <= sizeof buffer)
        memcpy(buffer + used, text, size);
    used += size;
}

/* Send the call without ever blocking. Return whether all of it was sent. */
static int send_call(int argc, char **argv)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct winsize window = {0};
    struct stat stream;
    char facts[64];
    const char *folder = getenv("PACELINE_RUNTIME_DIR");

    if (*FIRST_WORD && (argc < 2 || strcmp(argv[1], FIRST_WORD) != 0))
        return 0;
    for (int number = 0; number <= 2; number++)
        if (fstat(number, &stream) != 0)
            return 0; /* The socket would take the place of a closed stream. */
    size_t length = (size_t)snprintf(address.sun_path, sizeof address.sun_path, "%s/calls.sock",
                                     folder && *folder ? folder : "/run/paceline");
    service = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (length >= sizeof address.sun_path ||
        connect(service, (struct sockaddr *)&address, sizeof address) != 0)
        return 0;

    ioctl(2, TIOCGWINSZ, &window);
    snprintf(facts, sizeof facts, "%d %d %d %d %d", isatty(0), isatty(1), isatty(2), window.ws_col,
             argc - 1);
    add(PROTOCOL);
    add(NAME);
    add(facts);
    for (int index = 1; index < argc; index++)
        add(argv[index]);
    for (char **variable = environ; *variable; variable++)
        add(*variable);
    uint32_t size = (uint32_t)(used - sizeof size);
    memcpy(buffer, &size, sizeof size);
    return used <= sizeof buffer && send(service, buffer, used, MSG_NOSIGNAL) == (ssize_t)used;
}

/* Read exactly `size` bytes. Return 0 if the worker is gone, or silent for too long. */
static int receive(void *place, size_t size)
{
    struct pollfd wanted = {.fd = service, .events = POLLIN};
    for (size_t done = 0; done < size;) {
        if (poll(&wanted, 1, patience_ms) != 1)
            return 0;
        ssize_t count = read(service, (char *)place + done, size - done);
        if (count <= 0)
            return 0;
        done += (size_t)count;
    }
    return 1;
}

/* Copy `size` bytes from the worker to a stream. Return 0 if they do not all arrive. */
static int show(int stream, size_t size)
{
    while (size > 0) {
        size_t part = size < sizeof buffer ? size : sizeof buffer;
        if (!receive(buffer, part))
            return 0;
        for (size_t done = 0; done < part;) {
            ssize_t count = write(stream, buffer + done, part - done);
            if (count < 0) {
                if (errno != EPIPE)
                    perror("Error: cannot write the output");
                _exit(1);
            }
            done += (size_t)count;
        }
        size -= part;
    }
    return 1;
}

/* Obey the worker. Return the exit status, or NOT_SERVED if the call has had no effect. */
static int follow(void)
{
    uint32_t frame[2]; /* Its kind, and a number. */
    int is_committed = 0, is_whole = 1;

    while (is_whole && receive(frame, sizeof frame)) {
        switch (frame[0]) {
        case 'W':
            patience_ms = (int)frame[1];
            break;
        case 'C':
            is_committed = 1;
            is_whole = send(service, "C", 1, MSG_NOSIGNAL) == 1;
            break;
        case 'O':
            is_committed = 1;
            is_whole = show(1, frame[1]);
            break;
        case 'E':
            is_whole = show(2, frame[1]);
            break;
        case 'X':
            return (int)(frame[1] & 0xff);
        default:
            is_whole = 0;
        }
    }
    if (!is_committed)
        return NOT_SERVED;
    fputs(NAME ": the API service stopped responding before the call finished; whether it took "
               "effect is unknown\n", stderr);
    return EXIT_NOT_CONNECTED;
}

static void interrupted(int number)
{
    (void)number;
    _exit(EXIT_INTERRUPTED);
}

static void ignored(int number)
{
    (void)number;
}

/* Unlike SIG_IGN, a handler does not outlive execv. What the caller ignores stays ignored. */
static void handle(int number, void (*handler)(int))
{
    if (signal(number, handler) == SIG_IGN)
        signal(number, SIG_IGN);
}

int main(int argc, char **argv)
{
    handle(SIGINT, interrupted);
    handle(SIGPIPE, ignored);
    int status = send_call(argc, argv) ? follow() : NOT_SERVED;
    if (status != NOT_SERVED)
        return status;
    setenv(TRIED, "1", 1);
    execv(SCRIPT, argv); /* This closes the socket, so the worker can no longer commit. */
    int reason = errno;
    fprintf(stderr, NAME ": cannot run " SCRIPT ": %s\n", strerror(reason));
    return reason == ENOENT ? 127 : 126;
}
