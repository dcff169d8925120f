# The application of scripts/quickstart, which copies the machine's static busybox beside this file. So it needs no registry.
# Yours will begin with a base image instead, such as FROM python:3-slim.
FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin && /bin/mkdir -m 1777 /tmp"]
COPY index.cgi /www/cgi-bin/
ENV PATH=/bin
EXPOSE 8080
# As process 1, httpd alone would ignore SIGTERM.
CMD ["sh", "-c", "trap 'sleep 2; exit 0' TERM; httpd -f -p 0.0.0.0:8080 -h /www & wait"]
