"""The servers that checks share. Each check has its own models, paths and routes on them."""

from .httpbin_server import Httpbin
from .mcp_server import McpServer
from .nginx import Nginx
from .skep import Skep

# With characters that JSON, FEEL, URLs and forms have to escape.
TOKEN = 'tok3n+/="&\\end'


class World:
    def __init__(self, workspace):
        self.workspace, self.secrets = workspace, workspace.folder()
        self.httpbin, self.other_origin = Httpbin(), Httpbin()
        self.mcp = McpServer(workspace)
        self.nginx = Nginx(workspace, self.httpbin)
        self.refusing = f"127.0.0.1:{workspace.port()}"
        # Only the address that nginx has, although localhost may have ::1 too.
        tls = [f"localhost:{port}=127.0.0.1" for port in self.nginx.ports]
        self.skep = Skep(
            workspace,
            "--partitions=2",
            f"--connectors-secrets-dir={self.secrets}",
            "--secrets-env-prefix=SECRET_",
            f"--connectors-ca-file={self.nginx.folder / 'ca.pem'}",
            allow=[
                self.httpbin,
                self.other_origin,
                self.mcp,
                self.refusing,
                *tls,
                f"127.0.0.1:{self.nginx.trusted}",
            ],
            secrets={"TOKEN": TOKEN, "CLIENT_KEY": self.nginx.pem("client.key")},
        )
