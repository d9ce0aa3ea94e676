using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Three nodes that Prometheus watches, and in which <c>doctor</c> finds nothing. They encrypt their own traffic, and have a plain, a
/// TLS and a SASL listener. Their disks can shrink.
/// </summary>
internal sealed class WatchedCluster(Run run, bool isFast) : BrokerCluster(run, 3, 3, SettingsOf(run))
{
    public const int TlsPort = 9443;
    public const int SaslPort = 9444;
    public const string User = "app";
    public const string Password = "password-of-the-drill";

    private const int MetricsPort = 9404;
    private const string DiskSize = "4000g";

    private readonly X509Certificate2 authority = CreateAuthority();

    public string AuthorityFile => Path.Combine(Run.Work, "ca.pem");

    /// <param name="isFast">Whether the alerts wait for seconds instead of minutes.</param>
    [Site("watched")]
    public static ISite Create(Run run, bool isFast = true) => new WatchedCluster(run, isFast);

    public override async Task StartAsync(string program)
    {
        await File.WriteAllTextAsync(AuthorityFile, authority.ExportCertificatePem());
        foreach (var id in Nodes.Ids)
        {
            var directory = Directory.CreateDirectory(Nodes.DataOf(id)).FullName;
            CommandLine.Execute("mount", "-t", "tmpfs", "-o", $"size={DiskSize}", "faults", directory);
            Issue("node", id);
            Issue("listener", id);
        }

        await base.StartAsync(program);
        Prometheus.Start(Path.Combine(Run.Work, "prometheus"), Nodes.Ids.Select(id => $"{Nodes.HostOf(id)}:{MetricsPort}"), isFast);
    }

    /// <param name="use">"node" or "listener".</param>
    public string CertificateFileOf(string use, int id) => Path.Combine(Run.Work, $"{use}-{id}.pem");

    /// <summary>Replaces a node's certificate with one that is valid for some more days, or that has expired.</summary>
    public void Issue(string use, int id, int days = 365)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={use}-{id}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(Nodes.HostOf(id)));
        request.CertificateExtensions.Add(names.Build());
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(authority, now.AddDays(-50), now.AddDays(days), RandomNumberGenerator.GetBytes(8));
        var file = CertificateFileOf(use, id);
        File.WriteAllText($"{file}.new", $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n");
        File.Move($"{file}.new", file, overwrite: true);
    }

    /// <summary>Leaves a node's disk with less free space than its reserve, or gives it its size back.</summary>
    public void SetDiskFull(int id, bool isFull)
    {
        var disk = new DriveInfo(Nodes.DataOf(id));
        var size = isFull ? $"{disk.TotalSize - disk.TotalFreeSpace + (4 << 20)}" : DiskSize;
        CommandLine.Execute("mount", "-o", $"remount,size={size}", Nodes.DataOf(id));
    }

    /// <summary>Restarts a node with its first settings and these.</summary>
    public void Reconfigure(int id, params string[] settings)
    {
        var file = Path.Combine(Nodes.Directory, $"{id}.settings");
        if (!File.Exists($"{file}.first"))
        {
            File.Copy(file, $"{file}.first");
        }

        var keys = Array.ConvertAll(settings, static setting => setting[..(setting.IndexOf('=') + 1)]);
        File.WriteAllLines(file, [.. File.ReadLines($"{file}.first").Where(line => !Array.Exists(keys, line.StartsWith)), .. settings]);
        Nodes.Replace(id, Run.Program);
    }

    /// <summary>Runs a command of the operator.</summary>
    public string Command(params string[] arguments) => Client.Run(Run.Program, arguments);

    private static X509Certificate2 CreateAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Drill", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-100), DateTimeOffset.UtcNow.AddYears(5));
    }

    private static string[] SettingsOf(Run run)
    {
        const string Host = BridgeNetwork.NodeAddress;
        return
        [
            $"listeners=PLAINTEXT://{Host}:{{port}},SSL://{Host}:{TlsPort},SASL_PLAINTEXT://{Host}:{SaslPort}",
            $"metrics.listener={Host}:{MetricsPort}", $"tls.keystore.location={run.Work}/listener-{{id}}.pem", "tls.reload-interval=1s",
            "cluster.tls.mode=required", $"cluster.tls.keystore.location={run.Work}/node-{{id}}.pem",
            $"cluster.tls.truststore.location={run.Work}/ca.pem", "cluster.tls.reload-interval=1s",
            "sasl.enabled.mechanisms=SCRAM-SHA-512", $"first-users={User}:{Password}", "authorizer.type=standard",
            "super.users=User:ANONYMOUS", "auto.create.topics.enable=false", $"connect.allowed-paths={run.Work}",
            "network.failing-client-window=6s", "cluster.health.recovery-time=3s", "cluster.flapping.pause=3s",
            "cluster.flapping.max-pause=3s", "console.client-listener=PLAINTEXT",
        ];
    }
}
