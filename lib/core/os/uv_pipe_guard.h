/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps libuv from closing descriptors of the host.
 *
 * With its first loop, libuv makes a pipe for the process, which nothing frees. It closes the
 * pipe's two numbers in each child of fork(), and in exit() before the streams are flushed. A
 * daemon that has closed all descriptors may have files of its own there by then. The guard puts
 * such files back.
 *
 * If the host has used libuv before the library, the pipe is the host's, and is left alone.
 */
#ifndef BLX_SYS_UV_PIPE_GUARD_H
#define BLX_SYS_UV_PIPE_GUARD_H

/* Call once, before the first uv_loop_init(), and then call blx__uv_pipe_guard_end(). A child runs
 * its fork handlers in the order of registration, so libuv's comes between the two of the guard. */
void blx__uv_pipe_guard_begin(void);
void blx__uv_pipe_guard_end(void);

#endif
