//! Prints a man page or a completion script: `cargo run -p mainstay --example manuals -- PROGRAM
//! man|bash|zsh|fish`.

use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [program, format] = &arguments[..] else {
        return Err("usage: manuals PROGRAM man|bash|zsh|fish".into());
    };
    let mut command = match program.as_str() {
        "mainstay" => mainstay_apiserver::full_command(),
        "mainstayctl" => mainstay_tools::command(),
        "mainstay-bench" => mainstay_bench::cli::definition(),
        _ => return Err(format!("unknown program {program}").into()),
    };
    let output = &mut std::io::stdout();
    if format != "man" {
        clap_complete::generate(
            format.parse::<clap_complete::Shell>()?,
            &mut command,
            program,
            output,
        );
        return Ok(());
    }
    command = command.disable_help_subcommand(true);
    command.build();
    let page = clap_mangen::Man::new(command.clone());
    page.render_title(output)?;
    page.render_name_section(output)?;
    page.render_description_section(output)?;
    // One page documents all subcommands, instead of referring to a page for each.
    Ok(command.get_subcommands().try_for_each(|command| render(command, output))?)
}

fn render(command: &clap::Command, output: &mut dyn std::io::Write) -> std::io::Result<()> {
    if command.has_subcommands() {
        return command.get_subcommands().try_for_each(|command| render(command, output));
    }
    let page = clap_mangen::Man::new(command.clone());
    let mut text = Vec::new();
    page.render_description_section(&mut text)?;
    page.render_options_section(&mut text)?;
    writeln!(output, ".SH \"{}\"", command.get_bin_name().unwrap_or(command.get_name()))?;
    output.write_all(String::from_utf8_lossy(&text).replace("\n.SH ", "\n.SS ").as_bytes())
}
