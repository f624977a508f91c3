"""Rotates every password and certificate."""

from release import until
from scenario import Scenario, refused, require


class Rotation(Scenario):
    """Passwords and certificates"""

    def run(self) -> None:
        release = self.release
        self.host = f"{release.name}-ext-bootstrap"
        release.put_secret("outside", self.issue("public", self.host))
        users = [self.declare_user(name, f"{name}-password") for name in ("app", "other")]
        self.start(auth={"enabled": True, "users": users}, external={"mode": "single", "type": "ClusterIP", "host": self.host, "tlsSecret": "outside"})
        self.config |= self.login("app", "app-password")
        with self.load() as clients:
            for step in (self.regenerate_password, self.trust_second_authority, self.change_in_place, self.recover_from_lockout):
                self.check(step, clients)
        names = [name for node in range(3) for name in (f"node-{node}", f"{release.pod(node)}.{release.name}.svc")]
        self.given = self.issue("own", release.name, f"{release.name}.{release.name}.svc", *names)
        self.trust_generated()
        self.config["ssl.ca.pem"] += self.given["ca.crt"]
        with self.load() as clients:
            for step in (self.replace_authority, self.bring_own_authority):
                self.check(step, clients)

    def await_certificate(self, port: int, wanted: str) -> None:
        script = "import ssl, sys; print(ssl.get_server_certificate((sys.argv[1], int(sys.argv[2]))))"
        for pod in self.release.pods():
            command = ["exec", "clients", "--", "python3", "-c", script, pod["status"]["podIP"], str(port)]
            until("the node has the certificate", lambda command=command: self.release.kubectl(*command).strip() == wanted.strip())

    def regenerate_password(self) -> None:
        """A new generated password of admin applies, and a rollback restores the former one"""
        release = self.release
        name = f"{release.name}-admin"
        old = release.secret(name)["password"]
        release.kubectl("delete", "secret", name)
        release.apply()
        new = release.secret(name)["password"]
        require(self.accepts("admin", new) and not self.accepts("admin", old), "the password has not changed")
        release.roll_back(1)
        require(self.accepts("admin", old) and not self.accepts("admin", new), "the password is not restored")

    def trust_second_authority(self) -> None:
        """A second CA must be trusted before it issues the certificate, and admin gets a given password"""
        release = self.release
        with self.refusal("do not trust the wanted CA"):
            release.apply(tls={"authorities": [2, 1]})
        with self.refusal("first move the nodes to the issuer's CA"):
            release.apply(tls={"source": "cert-manager", "issuerRef": {"name": "other"}})
        with self.refusal("The Secret admin does not exist"):
            release.apply(admin={"existingSecret": "admin"})
        release.put_secret("admin", {"password": "first", "token": "first"})
        release.apply(tls={"authorities": [1, 2]}, admin={"existingSecret": "admin"})
        require(self.accepts("admin", "first"), "the password has not changed")

    def change_in_place(self) -> None:
        """Both passwords, the token and both certificates change without a restart"""
        release = self.release
        before = self.pod_ids()
        outside = self.issue("public", self.host)
        release.put_secret("outside", outside)
        release.put_secret("admin", {"password": "$econd 'one'\\\n", "token": "second"})
        release.put_secret("other", {"password": "changed"})
        release.apply(tls={**release.values["tls"], "days": 100, "extraNames": ["kafka.example.com"]})
        for user, old, new in [("admin", "first", "$econd 'one'\\"), ("other", "other-password", "changed")]:
            require(self.accepts(user, new) and not self.accepts(user, old), f"the password of {user} has not changed")
        release.helm("test", "--logs")
        self.await_certificate(9096, outside["tls.crt"])
        self.await_certificate(9092, release.secret(f"{release.name}-tls")["tls.crt"])
        release.kubectl("exec", release.pod(0), "--", "wget", "-qO-", "--header", "Authorization: Bearer second", "http://127.0.0.1:9095/status")
        require(before == self.pod_ids(), "a pod was replaced")

    def recover_from_lockout(self) -> None:
        """After the password of admin was changed by hand, the refusal's remedy works"""
        release = self.release
        secret = release.secret("admin")
        release.martlet("users", "set", "admin", stdin="by hand\n")
        with refused("Put the current password into the Secret admin"):
            release.apply()
        for password in ("by hand", secret["password"]):
            release.put_secret("admin", secret | {"password": password})
            release.apply()

    def replace_authority(self) -> None:
        """The second CA replaces the first, and no upgrade or rollback may skip a step"""
        release = self.release
        with self.refusal("The wanted CAs would reject"):
            release.apply(tls={"authorities": [2]})
        release.apply(tls={"authorities": [2, 1]})
        release.apply(tls={"authorities": [2]})
        with self.refusal("do not trust the wanted CA"):
            release.roll_back(1)
        self.round_trip({"ssl.ca.pem": release.secret(f"{release.name}-ca-2")["tls.crt"]})

    def bring_own_authority(self) -> None:
        """A given CA takes over from the generated one, and rollbacks undo that"""
        release = self.release
        generated = release.secret(f"{release.name}-tls")
        both = {"ca.crt": generated["ca.crt"] + self.given["ca.crt"]}
        release.put_secret("step-1", generated | both)
        release.put_secret("step-2", self.given | both)
        with self.refusal("would reject the certificate in the Secret step-2"):
            release.apply(tls={"source": "secret", "existingSecret": "step-2"})
        revisions = []
        for secret in ("step-1", "step-2"):
            revisions.append(release.revision())
            release.apply(tls={"source": "secret", "existingSecret": secret})
        self.await_certificate(9092, self.given["tls.crt"])
        for revision in reversed(revisions):
            release.roll_back(revision)
        self.await_certificate(9092, generated["tls.crt"])
