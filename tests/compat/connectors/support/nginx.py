"""nginx with TLS in front of httpbin."""

import shutil

from .openssl import certificate
from .process import Process


class Nginx:
    """Three ports: `trusted`, `mutual` for client certificates, and `private` with another CA."""

    def __init__(self, workspace, upstream):
        binary = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
        assert binary, "nginx is not installed; on Debian, run apt-get install nginx"
        self.folder = folder = workspace.folder()
        issuers = {"ca": None, "other": None, "server": "ca", "client": "ca", "private": "other"}
        for name, issuer in issuers.items():
            certificate(folder, name, issuer)
        self.ports = self.trusted, self.mutual, self.private = [workspace.port() for _ in range(3)]

        def server(port, name, verifies):
            return f"""server {{
                listen 127.0.0.1:{port} ssl;
                ssl_certificate {name}.pem; ssl_certificate_key {name}.key;
                ssl_client_certificate ca.pem; ssl_verify_client {verifies};
                location / {{
                    proxy_pass {upstream.url}; proxy_redirect off;
                    proxy_set_header Client-Name $ssl_client_s_dn;
                }}
            }}"""

        buffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        (folder / "nginx.conf").write_text(f"""
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {{}}
            http {{
                access_log off; ssl_protocols TLSv1.2 TLSv1.3;
                {" ".join(f"{it}_temp_path {it};" for it in buffers)}
                {server(self.trusted, "server", "off")}
                {server(self.mutual, "server", "on")}
                {server(self.private, "private", "off")}
            }}""")
        process = Process(workspace, [binary, "-p", folder, "-c", "nginx.conf", "-e", "stderr"])
        # It writes this file after it has opened its ports.
        process.until("nginx", (folder / "nginx.pid").exists)

    def pem(self, name):
        return (self.folder / name).read_text()
