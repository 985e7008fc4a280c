# SPDX-License-Identifier: Apache-2.0
"""Certificates for tests, made by the openssl command and so independent of our own code."""
import ssl
import subprocess


def _request(path, subject, *more):
    """One file with the key and the certificate, so that both can be replaced at once."""
    made = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                           "-subj", f"/CN={subject}", "-keyout", "-", *more], check=True, capture_output=True, text=True)
    replace(path, made.stdout)
    return path


def replace(path, text):
    """As Kubernetes does it: nobody sees half a file."""
    path.parent.mkdir(exist_ok=True)
    fresh = path.with_suffix(".new")
    fresh.write_text(text)
    fresh.rename(path)


class Authority:
    def __init__(self, path):
        self.path = _request(path, path.stem, "-addext", "keyUsage=critical,keyCertSign")  # Python 3.13 requires it

    def issue(self, path, name):
        return _request(path, path.stem, "-CA", self.path, "-CAkey", self.path, "-addext", "basicConstraints=critical,CA:FALSE",
                        "-addext", f"subjectAltName=DNS:{name},IP:127.0.0.1")

    def client(self, shows=None):
        """The context of a client that trusts this authority."""
        context = ssl.create_default_context(cafile=self.path)
        if shows:
            context.load_cert_chain(shows)
        return context


def served(certificate):
    """The settings of a server that shows it."""
    return [f"tlsServerCertPath={certificate}", f"tlsServerKeyPath={certificate}"]
