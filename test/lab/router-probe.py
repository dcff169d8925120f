"""Asks through a lab's router, and answers on its far side.

    router-probe.py serve                                 on the ports 443 and 7000, by UDP and TCP
    router-probe.py udp|tcp ADDRESS PORT SECONDS [other]  prints the address that the server saw, or "silence"

The server answers after SECONDS. With `other`, it answers from another UDP port than the one that was asked.
"""
import socket
import sys
import threading
import time

PATIENCE_SECONDS = 1.5


def in_background(work, *arguments):
    threading.Thread(target=work, args=arguments).start()


def answer_datagram(server, question, client):
    seconds, *other = question.split()
    time.sleep(float(seconds))
    sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM) if other else server
    sender.sendto(client[0].encode(), client)


def answer_connection(connection, client):
    with connection:
        time.sleep(float(connection.recv(100)))
        connection.send(client[0].encode())


def serve_udp(port):
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("", port))
    while True:
        in_background(answer_datagram, server, *server.recvfrom(100))


def serve_tcp(port):
    server = socket.create_server(("", port))
    while True:
        in_background(answer_connection, *server.accept())


def ask(protocol, address, port, seconds, *other):
    client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM if protocol == "udp" else socket.SOCK_STREAM)
    question = " ".join([seconds, *other]).encode()
    client.settimeout(float(seconds) + PATIENCE_SECONDS)
    try:
        if protocol == "udp":
            client.sendto(question, (address, int(port)))
        else:
            client.connect((address, int(port)))
            client.send(question)
        return client.recv(100).decode()
    except TimeoutError:
        return "silence"


if sys.argv[1] == "serve":
    for served in (443, 7000):
        in_background(serve_udp, served)
        in_background(serve_tcp, served)
    # Once the main thread has ended, Python starts no further one.
    threading.Event().wait()
else:
    print(ask(*sys.argv[1:]), end="")
