using System.CommandLine;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Certificates;

/// <summary><c>certificates create</c>: an authority of one's own, and what it issues to nodes and clients.</summary>
internal sealed class CertificatesCommand(CommandContext context)
{
    private const string DefaultAuthority = "ActorBroker test CA";
    private const int AuthorityYears = 10;

    /// <summary>More than that some clients do not believe.</summary>
    private const int DefaultDays = 825;

    private readonly Option<string?> output = CommonOptions.Text("--out", "directory", "Where the files go. An authority that is there already issues the new certificates.");
    private readonly Option<string?> authorityName = CommonOptions.Text("--ca-name", "name", $"Makes an authority with this name, also where there is one; \"{DefaultAuthority}\" where there is none.");
    private readonly Option<string?> nodes = CommonOptions.Text("--nodes", "name,name", "A certificate for each of these nodes, good for servers and for clients. The name is the host name or the address.");
    private readonly Option<string?> hosts = CommonOptions.Text("--hosts", "name,name", "Further names and addresses, good for all of these nodes; localhost,127.0.0.1,::1.");
    private readonly Option<string?> clients = CommonOptions.Text("--clients", "name,name", "A certificate for each of these users, good for clients alone.");
    private readonly Option<int?> days = CommonOptions.Number("--days", $"How long certificates of nodes and clients are valid; {DefaultDays}.");
    private readonly Option<string?> password = CommonOptions.Text("--password", "password", "Of the PKCS#12 files; changeit, as Java's tools have it.");
    private readonly Option<bool> overwrite = CommonOptions.Flag("--overwrite", "Replaces files that are there.");

    public static Command Build(CommandContext context)
    {
        var self = new CertificatesCommand(context);
        var create = new Command("create", "Makes an authority, and certificates of nodes and clients, in PEM and PKCS#12. Private keys can be read by you alone.")
        {
            self.output, self.authorityName, self.nodes, self.hosts, self.clients, self.days, self.password, self.overwrite,
        };
        create.SetAction(self.Create);
        return new Command("certificates", "Certificates for trying TLS, and for clusters without an authority.") { create };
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
            throw CommandException.Usage("there is an authority already: name nodes or clients that need a certificate (--nodes, --clients).");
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

        context.Table(["file", "what it is", "valid until"], rows);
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
            if (!name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_') || name.StartsWith('.') || name == CertificateFiles.Authority)
            {
                throw CommandException.Usage($"\"{name}\" names no file: letters, digits, dots, dashes and underscores do, but {CertificateFiles.Authority} does not. Other names of nodes go to --hosts.");
            }
        }

        return all.GroupBy(static subject => subject.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static same => same.Count() > 1) is { } twice
            ? throw CommandException.Usage($"\"{twice.Key}\" is there twice.")
            : all;
    }

    private static string[] Split(string? names) => names?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
}
