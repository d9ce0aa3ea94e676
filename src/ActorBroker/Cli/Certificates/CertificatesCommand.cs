using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Model;

namespace ActorBroker.Cli.Certificates;

/// <summary><c>certificates create</c>: an authority of one's own, and what it issues to nodes and clients.</summary>
internal sealed class CertificatesCommand(CommandContext context)
{
    private const string DefaultAuthority = "ActorBroker test CA";
    private const int AuthorityYears = 10;

    /// <summary>More than that some clients do not believe.</summary>
    private const int DefaultDays = 825;

    private readonly Option<string?> output = CommonOptions.Text(
        "--out", "directory", "The output directory. If it already contains a CA, that CA issues the new certificates.");
    private readonly Option<string?> authorityName = CommonOptions.Text(
        "--ca-name", "name", $"Create a CA with this name, even if one exists. Default for a new CA: \"{DefaultAuthority}\".");
    private readonly Option<string?> nodes = CommonOptions.Text(
        "--nodes", "name,name", "Issue a server and client certificate for each of these nodes, given by host name or IP address.");
    private readonly Option<string?> hosts = CommonOptions.Text(
        "--hosts", "name,name", "Additional host names and IP addresses for every node certificate. Default: localhost,127.0.0.1,::1.");
    private readonly Option<string?> clients = CommonOptions.Text(
        "--clients", "name,name", "Issue a client-only certificate for each of these users.");
    private readonly Option<int?> days = CommonOptions.Number(
        "--days", $"The validity of node and client certificates, in days. Default: {DefaultDays}.");
    private readonly Option<string?> password = CommonOptions.Text(
        "--password", "password", "The password for the PKCS#12 files. Default: changeit, as in Java's tools.");
    private readonly Option<bool> overwrite = CommonOptions.Flag("--overwrite", "Replace existing files.");

    public static Command Build(CommandContext context)
    {
        var self = new CertificatesCommand(context);
        var create = new Command(
            "create",
            "Create a certificate authority (CA) and node and client certificates, as PEM and PKCS#12. Only you can read the private keys.")
        {
            self.output, self.authorityName, self.nodes, self.hosts, self.clients, self.days, self.password, self.overwrite,
            CommonOptions.Json(),
        };
        create.SetAction(self.Create);
        return new Command("certificates", "Create certificates for testing TLS, or for clusters without a certificate authority.")
        {
            create,
        };
    }

    private int Create(ParseResult arguments)
    {
        var directory = Path.GetFullPath(CommonOptions.Required(arguments, output));
        var files = new CertificateFiles(directory, arguments.GetValue(password) ?? "changeit", arguments.GetValue(overwrite));
        var wanted = Subjects(arguments);
        var name = arguments.GetValue(authorityName);
        var isNew = name is not null || !files.HasAuthority;
        if (!isNew && wanted.Count == 0)
        {
            throw CommandException.Usage("a CA already exists. Use --nodes or --clients to issue certificates.");
        }

        var (now, count) = (DateTimeOffset.UtcNow, arguments.GetValue(days) ?? DefaultDays);
        if (count < 1)
        {
            throw CommandException.Usage("--days: expected at least 1.");
        }

        files.CheckFree(isNew, wanted.Select(static subject => subject.Name));
        using var authority = isNew ? TestAuthority.Create(name ?? DefaultAuthority, now, now.AddYears(AuthorityYears)) : files.ReadAuthority();
        var rows = new List<IReadOnlyList<string>>();
        if (isNew)
        {
            rows.AddRange(files.WriteAuthority(authority));
        }

        foreach (var subject in wanted)
        {
            using var certificate = TestAuthority.Issue(authority, subject, now, now.AddDays(count));
            rows.AddRange(files.Write(subject, certificate, authority));
        }

        if (context.IsJson)
        {
            context.Json(rows.Select(static row => new { Path = row[0], Description = row[1], ValidUntil = row[2] }));
        }
        else
        {
            context.Table(["file", "what it is", "valid until"], rows);
        }

        return ExitCode.Ok;
    }

    private List<CertificateSubject> Subjects(ParseResult arguments)
    {
        var common = Split(arguments.GetValue(hosts) ?? "localhost,127.0.0.1,::1");
        List<CertificateSubject> all =
        [
            .. Split(arguments.GetValue(nodes)).Select(name => new CertificateSubject(name, IsNode: true, [name, .. common.Except([name])])),
            .. Split(arguments.GetValue(clients)).Select(static name => new CertificateSubject(name, IsNode: false, [])),
        ];
        foreach (var name in all.Select(static subject => subject.Name))
        {
            if (!name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_') || name.StartsWith('.')
                || name.Equals(CertificateFiles.Authority, StringComparison.OrdinalIgnoreCase)
                || (OperatingSystem.IsWindows() && PortableName.IsDevice(name)))
            {
                throw CommandException.Usage(
                    $"\"{name}\" is not a valid file name: use letters, digits, dots, dashes and underscores; "
                    + $"{CertificateFiles.Authority} and the devices of Windows are reserved. Use --hosts for other node names.");
            }
        }

        return all.GroupBy(static subject => subject.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static same => same.Count() > 1) is { } twice
            ? throw CommandException.Usage($"\"{twice.Key}\" is listed twice.")
            : all;
    }

    private static string[] Split(string? names) => names?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
}
