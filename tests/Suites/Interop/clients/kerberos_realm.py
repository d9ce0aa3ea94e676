"""A Kerberos realm for the time of one run: Debian's KDC on a free port of the loopback, with all its files in one directory. Nothing of the system's own configuration is read or changed."""
import glob, os, socket, subprocess, sys, time

from free_port import free_port

REALM = "ACTORBROKER.TEST"
PACKAGES = ["krb5-kdc", "krb5-admin-server", "krb5-user", "libsasl2-modules-gssapi-mit", "python3-gssapi", "faketime"]  # as Debian calls them
TICKET = """import gssapi, sys
tickets = gssapi.Credentials(usage="initiate", store={"client_keytab": sys.argv[1], "ccache": "MEMORY:t"}, name=gssapi.Name(sys.argv[2], gssapi.NameType.kerberos_principal))
print(gssapi.SecurityContext(usage="initiate", creds=tickets, name=gssapi.Name("kafka@localhost", gssapi.NameType.hostbased_service)).step().hex())"""


class Realm:
    """`environment` is what programs need to belong to it."""

    def __init__(self, directory, name=REALM):
        self.directory, self.name, self.port, self.processes = directory, name, free_port(), []
        os.makedirs(directory)
        with open(self.path("krb5.conf"), "w") as f:
            f.write("""[libdefaults]
 default_realm = %(name)s
 dns_lookup_realm = false
 dns_lookup_kdc = false
 dns_canonicalize_hostname = false
 rdns = false
 udp_preference_limit = 1
 ticket_lifetime = 10m
[realms]
 %(name)s = {
  kdc = 127.0.0.1:%(port)d
 }
[domain_realm]
 localhost = %(name)s
""" % self.__dict__)
        with open(self.path("kdc.conf"), "w") as f:
            f.write("""[kdcdefaults]
 kdc_listen = ""
 kdc_tcp_listen = 127.0.0.1:%(port)d
[realms]
 %(name)s = {
  database_name = %(directory)s/principals
  key_stash_file = %(directory)s/stash
  acl_file = %(directory)s/acl
 }
[logging]
 kdc = FILE:%(directory)s/kdc.log
""" % self.__dict__)
        self.environment = dict(os.environ, KRB5_CONFIG=self.path("krb5.conf"), KRB5_KDC_PROFILE=self.path("kdc.conf"), KRB5RCACHEDIR=directory, KRB5CCNAME="FILE:" + self.path("nobody.cache"))
        self.run("kdb5_util", "create", "-s", "-r", name, "-P", "master")
        self.start_kdc()

    def path(self, name):
        return os.path.join(self.directory, name)

    def run(self, *command, **environment):
        """-> output; fails with it when the command does."""
        done = subprocess.run(command, env=dict(self.environment, PATH="/usr/sbin:" + os.environ["PATH"], **environment), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode:
            raise AssertionError("%s: exit code %d: %s" % (" ".join(command), done.returncode, done.stdout))
        return done.stdout

    def start_kdc(self, **environment):
        process = subprocess.Popen(["/usr/sbin/krb5kdc", "-n", "-r", self.name], env=dict(self.environment, **environment), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        self.processes.append(process)
        while True:
            try:
                socket.create_connection(("127.0.0.1", self.port), 1).close()
                return process
            except OSError:
                if process.poll() is not None:
                    raise AssertionError("the KDC ended with code %d" % process.returncode)
                time.sleep(0.05)

    def add(self, principal, keytab):
        """Makes a principal with a random key, which `keytab` gets; several may share one file. -> the file's path"""
        path = self.path(keytab)
        self.run("kadmin.local", "-r", self.name, "-q", "addprinc -randkey " + principal)  # that there is one already is no failure
        self.run("kadmin.local", "-r", self.name, "-q", "ktadd -k %s %s" % (path, principal))
        return path

    def ticket(self, principal, keytab, **environment):
        """What a client of this realm sends first."""
        return bytes.fromhex(self.run(sys.executable, "-c", TICKET, self.path(keytab), principal, **environment).split()[-1])

    def expired_ticket(self, principal, keytab):
        """One that was good for ten minutes, two days ago. No KDC gives out such tickets, so it has to live then."""
        then = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME": "-2d"}
        self.stop()
        self.start_kdc(**then)
        try:
            return self.ticket(principal, keytab, **then)
        finally:
            self.stop()
            self.start_kdc()

    def stop(self):
        for process in self.processes:
            process.terminate()
            process.wait()
        self.processes.clear()
