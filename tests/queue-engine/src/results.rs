//! The finished tasks, in SQLite. The machine's library is loaded at run time, so that the workspace builds
//! without it.

#![allow(unsafe_code, reason = "it calls SQLite's C functions")]

use crate::{Result, has_bug};
use std::{
    ffi::{CStr, CString, c_char, c_int, c_void},
    mem::transmute,
    ptr::null_mut,
};

type Database = *mut c_void;
type OnRow = unsafe extern "C" fn(*mut String, c_int, *const *const c_char, *const c_void) -> c_int;
type Open = unsafe extern "C" fn(*const c_char, *mut Database) -> c_int;
type Exec = unsafe extern "C" fn(Database, *const c_char, OnRow, *mut String, *mut c_void) -> c_int;
type Close = unsafe extern "C" fn(Database) -> c_int;

pub fn save(task: u64, value: u64) -> Result {
    let result = execute(&format!(
        "insert or replace into results values ({task}, {value})"
    ));
    match result {
        Err(_) if has_bug("ignores-full-disk") => Ok(()),
        result => result.map(drop),
    }
}

pub fn summary() -> Result<String> {
    execute("select count(*) || ' tasks sum to ' || total(value) from results")
}

/// Executes a statement in a new connection, and returns the first column of its last row.
fn execute(statement: &str) -> Result<String> {
    let mode = if has_bug("no-fsync") { "off" } else { "extra" };
    let table = "create table if not exists results (task integer primary key, value integer)";
    let sql = CString::new(format!("pragma synchronous = {mode}; {table}; {statement}"))?;
    let (mut database, mut row) = (null_mut(), String::new());
    // SAFETY: The types are those of sqlite3.h, and the pointers outlive the calls.
    let code = unsafe {
        let open = transmute::<*mut c_void, Open>(symbol(c"sqlite3_open")?);
        let exec = transmute::<*mut c_void, Exec>(symbol(c"sqlite3_exec")?);
        let close = transmute::<*mut c_void, Close>(symbol(c"sqlite3_close")?);
        let code = match open(c"results.db".as_ptr(), &raw mut database) {
            0 => exec(database, sql.as_ptr(), on_row, &raw mut row, null_mut()),
            code => code,
        };
        close(database);
        code
    };
    match code {
        0 => Ok(row),
        code => Err(format!("SQLite has failed with code {code}").into()),
    }
}

fn symbol(name: &CStr) -> Result<*mut c_void> {
    // SAFETY: The arguments are C strings, and the library is never closed.
    let address = unsafe {
        let library = libc::dlopen(c"libsqlite3.so.0".as_ptr(), libc::RTLD_LAZY);
        libc::dlsym(library, name.as_ptr())
    };
    Ok((!address.is_null())
        .then_some(address)
        .ok_or("SQLite is not installed")?)
}

unsafe extern "C" fn on_row(
    row: *mut String,
    _: c_int,
    values: *const *const c_char,
    _: *const c_void,
) -> c_int {
    // SAFETY: `execute` passes its string, and no statement selects a null.
    unsafe { *row = CStr::from_ptr(*values).to_string_lossy().into_owned() };
    0
}
